//! Assembles the LLVM module: the translated functions, their table, and the stubs for their exits.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::offset_of;

use wasmparser::FuncType;

use crate::context::{self, Context};
use crate::error::{Result, Unsupported};
use crate::function::{self, Signature, Table, symbol};
use crate::ir::{Builder, METADATA, Type, list};
use crate::module::{Exit, Module};
use crate::object::ENTRY;

#[derive(Debug)]
pub(crate) struct Unit {
    pub(crate) text: String,
    pub(crate) functions: BTreeSet<u32>,
    pub(crate) exits: BTreeSet<Exit>,
}

/// Translates those of the `selected` functions that are supported.
pub(crate) fn translate(module: &Module<'_>, selected: &BTreeSet<u32>) -> Result<Unit> {
    let mut entries = module.table()?;
    entries.retain(|_, function| selected.contains(function));
    let table = Table { length: entries.last_key_value().map_or(0, |(last, _)| last + 1) };
    let mut unit =
        Unit { text: header(module), functions: BTreeSet::new(), exits: BTreeSet::new() };
    for &index in selected {
        match function::translate(module, table, index) {
            Ok((text, exits)) => {
                unit.text += &text;
                unit.functions.insert(index);
                unit.exits.extend(exits);
            }
            Err(Unsupported::Feature(_)) if index != module.entry => {}
            Err(error) => return Err(error),
        }
    }
    if !unit.functions.contains(&module.entry) {
        return Err(Unsupported::Feature("an imported entry point"));
    }
    unit.exits.retain(|exit| !matches!(exit, Exit::Call(it) if unit.functions.contains(it)));
    for (number, exit) in unit.exits.iter().enumerate() {
        unit.text += &exit_stub(module, number, *exit, &module.exit_type(*exit)?)?;
    }
    entries.retain(|_, function| unit.functions.contains(function));
    unit.text += &table_definition(module, table, &entries);
    unit.text += &entry_point(module);
    // The code generator calls these for `memory.copy` and `memory.fill`.
    unit.text += &forwarder("memcpy", Type::Pointer, offset_of!(Context, memmove));
    unit.text += &forwarder("memmove", Type::Pointer, offset_of!(Context, memmove));
    unit.text += &forwarder("memset", Type::I32, offset_of!(Context, memset));
    Ok(unit)
}

fn header(module: &Module<'_>) -> String {
    let words = list(vec![Type::I64; module.exception_words.max(1)]);
    let (context, bytes) = (context::SYMBOL, size_of::<Context>());
    format!(
        "target triple = \"x86_64-unknown-linux-gnu\"\n{} = type {{{words}}}\n\
         @{context} = external hidden global [{bytes} x i8], align 16{METADATA}",
        Type::Exception
    )
}

/// Each entry has a type and a function. No type matches a function that was not translated.
fn table_definition(module: &Module<'_>, table: Table, entries: &BTreeMap<u32, u32>) -> String {
    let entry = |position| match entries.get(&position) {
        Some(&function) => {
            let ty = module.type_id(module.info.functions[function as usize]);
            format!("{} {{i32 {ty}, ptr {}}}", Table::ENTRY, symbol(Exit::Call(function)))
        }
        None => format!("{} {{i32 -1, ptr null}}", Table::ENTRY),
    };
    let (length, entries) = (table.length, list((0..table.length).map(entry)));
    format!("{} = internal constant [{length} x {}] [{entries}]\n", Table::SYMBOL, Table::ENTRY)
}

/// The function that passes its arguments to wasmtime, and traps if that has failed.
fn exit_stub(module: &Module<'_>, number: usize, exit: Exit, ty: &FuncType) -> Result<String> {
    let (mut code, signature) = (Builder::default(), Signature::of(ty)?);
    let positions = module.shared.len()..;
    for (position, argument) in positions.clone().zip(signature.arguments()) {
        code.set_shared(position, &argument);
    }
    let call = code.get_field(Type::Pointer, offset_of!(Context, exit));
    let host = code.get_field(Type::Pointer, offset_of!(Context, host));
    let status =
        code.compute(Type::I32, format_args!("call i32 {}({host}, i32 {number})", call.name));
    let has_failed = code.compare("ne", &status, &Type::I32.zero());
    code.trap_if(&has_failed);
    let results = positions.zip(&signature.results).map(|(at, ty)| code.get_shared(*ty, at));
    let results: Vec<_> = results.collect();
    signature.write_return(&mut code, &results);
    Ok(code.finish(format_args!("{} noinline", signature.head(exit))))
}

/// The function that runs a step, and returns its result. An uncaught exception traps.
fn entry_point(module: &Module<'_>) -> String {
    let mut code = Builder::default();
    let step = symbol(Exit::Call(module.entry));
    let result = code.compute(Type::I32, format_args!("call i32 {step}()"));
    if module.exception_words > 0 {
        let is_pending = function::is_exception_pending(&mut code, module);
        code.trap_if(&is_pending);
    }
    code.write(format_args!("ret {result}"));
    code.finish(format_args!("hidden i32 @{ENTRY}()"))
}

/// A function of the C library, which jumps to the address in the context.
fn forwarder(name: &str, source: Type, field: usize) -> String {
    let mut code = Builder::default();
    let target = code.get_field(Type::Pointer, field).name;
    let arguments = format!("ptr %to, {source} %from, i64 %bytes");
    let result =
        code.compute(Type::Pointer, format_args!("musttail call ptr {target}({arguments})"));
    code.write(format_args!("ret {result}"));
    code.finish(format_args!("hidden ptr @{name}({arguments})"))
}
