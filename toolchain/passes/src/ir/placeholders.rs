//! Adds the placeholders to the LLVM IR of a C or Fortran file.
//!
//! A placeholder is a weak symbol, named after its callee and the call's types. A procedure with a
//! Fortran name also gets an alias of that form. So a call that matches it is direct after all, and
//! can be inlined.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use super::markers::PLACEHOLDER;
use crate::llvm::{Signature, is_fortran_name, type_of};

/// The suffix of a symbol that is defined for each function that takes or returns a non-scalar.
const COMPOUND: &str = ".is.compound";

/// The types that take one register on x86-64, and one value in WebAssembly.
const SCALARS: [&str; 8] = ["void", "i8", "i16", "i32", "i64", "ptr", "float", "double"];

/// The result's type, followed by the parameters' types.
fn types<'a>(signature: &Signature<'a>) -> Vec<&'a str> {
    [signature.result()].into_iter().chain(signature.items.iter().map(|it| type_of(it))).collect()
}

fn is_scalar(signature: &Signature<'_>) -> bool {
    let is_in_memory = |item: &&str| item.contains(" byval(") || item.contains(" sret(");
    types(signature).iter().all(|it| SCALARS.contains(it) || *it == "...")
        && !signature.items.iter().any(is_in_memory)
}

fn is_fortran_procedure(function: &Signature<'_>) -> bool {
    is_fortran_name(function.name) || function.name.contains("_MOD_")
}

fn placeholder_name(signature: &Signature<'_>) -> String {
    format!("{}.adapter.{}", signature.name, types(signature).join("."))
}

/// Redirects the direct calls in the `ir` of C or C++ that may not match their callee.
#[must_use]
pub fn redirect(ir: &str) -> String {
    redirect_with(ir, is_fortran_procedure)
}

/// Like [`redirect`], for Fortran. Interfaces with `BIND(C)` are written by hand, and may be
/// inexact too.
#[must_use]
pub fn redirect_fortran(ir: &str) -> String {
    redirect_with(ir, |function| {
        let is_runtime =
            ["@_", "@manyhands_", "@omp_"].iter().any(|it| function.name.starts_with(it));
        // The optimiser knows these, and the math functions.
        let is_builtin = matches!(function.name, "@malloc" | "@realloc" | "@free")
            || types(function).iter().all(|it| matches!(*it, "float" | "double"));
        is_fortran_procedure(function) || !(is_runtime || is_builtin)
    })
}

/// Whether `line` declares or defines a function, but cannot be parsed. Only a name that C or
/// Fortran can spell matters.
pub(super) fn is_missed(line: &str) -> bool {
    let is_header = line.starts_with("declare ") || line.starts_with("define ");
    let name = || line.split_once('@').and_then(|(_, rest)| rest.split(['(', ' ']).next());
    is_header && Signature::find(line).is_none() && name().is_none_or(|it| !it.contains(['"', '-']))
}

/// `is_unchecked` tells whether other files may disagree with a function's declaration.
fn redirect_with(ir: &str, is_unchecked: fn(&Signature<'_>) -> bool) -> String {
    let (mut declared, mut symbols, mut aliases) = (BTreeMap::new(), BTreeMap::new(), Vec::new());
    for line in ir.lines().filter(|it| it.starts_with("declare ") || it.starts_with("define ")) {
        // C++ always has prototypes.
        let Some(function) = Signature::find(line).filter(|it| !it.name.starts_with("@_Z")) else {
            continue;
        };
        let has = |words: &[&str]| words.iter().any(|it| function.head.contains(it));
        let is_defined = has(&["define "]) && !has(&[" available_externally "]);
        let is_shared = is_unchecked(&function)
            && !has(&[" internal ", " private ", "weak", " linkonce", " available_externally "]);
        if is_defined && !is_scalar(&function) {
            let linkage = if has(&[" internal "]) { "internal" } else { "weak" };
            symbols.insert(function.name, format!("{linkage} constant i8 0"));
        } else if is_defined && is_shared && !function.items.contains(&"...") {
            aliases.push(alias(&function));
        }
        declared.insert(function.name, (types(&function), is_shared && !is_defined));
    }
    // A static callee needs a placeholder that no other file shares.
    let mut file = DefaultHasher::new();
    ir.hash(&mut file);
    let (mut output, mut placeholders) = (String::with_capacity(ir.len()), BTreeMap::new());
    for line in ir.split_inclusive('\n') {
        let redirected = scalar_call(line).and_then(|call| match declared.get(call.name)? {
            (_, true) => Some((placeholder_name(&call), call)),
            (known, false) if *known == types(&call) => None,
            // Without a prototype, the declaration has just `...`.
            _ => Some((format!("{}.{:x}", placeholder_name(&call), file.finish()), call)),
        });
        let Some((name, call)) = redirected else {
            output.push_str(line);
            continue;
        };
        _ = write!(output, "{}{name}({}{}", call.head, call.items.join(", "), call.tail);
        placeholders.insert(name, call);
    }
    output.extend(aliases);
    for (name, call) in &placeholders {
        symbols.entry(call.name).or_insert_with(|| "extern_weak constant i8".into());
        output.push_str(&placeholder(name, call));
    }
    for (name, definition) in symbols {
        _ = writeln!(output, "{name}{COMPOUND} = {definition}");
    }
    output
}

fn scalar_call(line: &str) -> Option<Signature<'_>> {
    let is_call = line.starts_with("  ") && (line.contains(" call ") || line.contains(" invoke "));
    let call = is_call.then_some(line).and_then(Signature::find)?;
    let is_plain = !call.head.contains('"') && !call.name.starts_with("@llvm.");
    (is_plain && is_scalar(&call)).then_some(call)
}

/// Overrides the placeholders of the calls that match `function`.
fn alias(function: &Signature<'_>) -> String {
    let (types, name) = (types(function), placeholder_name(function));
    format!("{name} = alias {} ({}), ptr {}\n", types[0], types[1..].join(", "), function.name)
}

/// A function that traps. The optimiser must not learn that, or change its parameters, so it is
/// `optnone`, takes its own address, uses each parameter, and traps in inline assembly.
fn placeholder(name: &str, call: &Signature<'_>) -> String {
    let (types, callee) = (types(call), call.name);
    let parameters = types[1..].iter().zip(0..).map(|(ty, index)| format!("{ty} %p{index}"));
    let (result, parameters) = (types[0], parameters.collect::<Vec<_>>());
    let mut text =
        format!("define weak {result} {name}({}) noinline optnone {{\n", parameters.join(", "));
    let pointers = [name, callee, &format!("{callee}{COMPOUND}")].map(|it| format!("ptr {it}"));
    for constant in [format!("i64 {PLACEHOLDER}")].into_iter().chain(pointers) {
        _ = writeln!(text, r#"  call void asm sideeffect "", "r"({constant})"#);
    }
    text.push_str("  call void asm sideeffect \"unreachable\", \"~{memory}\"()\n");
    for parameter in parameters {
        _ = writeln!(text, "  store volatile {parameter}, ptr null");
    }
    if result == "void" {
        text + "  ret void\n}\n"
    } else {
        format!("{text}  %r = load volatile {result}, ptr null\n  ret {result} %r\n}}\n")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_calls_that_may_not_match_are_redirected() {
        let declarations = "declare i32 @unknown(...)\ndeclare i32 @printf(ptr, ...)\n\
            define internal void @known(i64 %n) {\n";
        let is_redirected =
            |call: &str| redirect(&format!("{declarations}  {call}\n}}\n")).contains(".adapter.");
        let mismatched = ["%r = call i32 @unknown()", "call void @known(i32 noundef 0)"];
        assert_eq!(mismatched.map(is_redirected), [true; 2]);
        let others = [
            "call void @known(i64 noundef 0)",
            "%r = call i32 (ptr, ...) @printf(ptr %s, i32 1)",
            "%r = call i32 @unknown(ptr byval(%struct.s) %s)",
            "call void %pointer(i32 0)",
        ];
        assert_eq!(others.map(is_redirected), [false; 4]);
    }

    #[test]
    fn fortran_procedure_overrides_the_placeholder_of_a_matching_call() {
        let caller = redirect("declare void @f_(ptr)\n  call void @f_(ptr %x)\n");
        assert!(caller.contains("define weak void @f_.adapter.void.ptr(ptr"), "{caller}");
        let has_alias = |header| redirect(header).contains("@f_.adapter.void.ptr = alias");
        assert!(has_alias("define void @f_(ptr %x) {\n"));
        assert!(!has_alias("define weak void @f_(ptr %x) {\n"));
    }
}
