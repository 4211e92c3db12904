//! Lowers calls to clang's ABI for WebAssembly, with gfortran's convention for strings.
//!
//! - A string is passed as its address, and its length follows all other arguments.
//! - A structure with one scalar is passed as that scalar.
//! - Other structures and complex numbers are passed and returned in memory.

use super::module::{Function, Module, call, declaration, definition};
use crate::llvm::layout::Types;
use crate::llvm::{Signature, list, type_of};

const STRING: &str = "{ ptr, i64 }";

/// How an argument or a result is passed.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Passing<'a> {
    Direct,
    /// As a result, it is dropped: the caller has passed the buffer.
    String,
    /// As the scalar of this type.
    Unwrapped(&'a str),
    InMemory,
}

fn passing<'a>(ty: &'a str, types: &Types<'a>) -> Passing<'a> {
    match types.single_scalar(ty) {
        _ if ty == STRING => Passing::String,
        Some(scalar) if scalar == ty => Passing::Direct,
        Some(scalar) => Passing::Unwrapped(scalar),
        None => Passing::InMemory,
    }
}

/// The attribute by which a small integer is extended to 32 bits, with a trailing space.
fn extension(ty: &str) -> &'static str {
    match ty {
        "i1" => "zeroext ",
        "i8" | "i16" => "signext ",
        _ => "",
    }
}

fn is_lowered(signature: &Signature<'_>) -> bool {
    let is_variadic = signature.head.ends_with("...) ") || signature.items.contains(&"...");
    !signature.name.starts_with("@llvm.") && !is_variadic
}

pub(super) fn lower(module: &mut Module, types: &Types<'_>) {
    for line in &mut module.globals {
        if let Some(signature) = declaration(line).filter(is_lowered) {
            *line = lowered(&signature, "%abi", types);
        }
    }
    for function in &mut module.functions {
        let mut slots = Vec::new();
        function.replace(|index, line| {
            let (call, result) = (call(line).filter(is_lowered)?, definition(line).0);
            Some(lower_call(&call, result, &format!("%abi.call{index}"), types, &mut slots))
        });
        lower_definition(function, types);
        function.prepend(slots);
    }
}

/// Whether `line` is a call or a header that still has an aggregate by value.
pub(super) fn is_missed(line: &str) -> bool {
    let is_header = line.starts_with("declare ") || line.starts_with("define ");
    let signature = if is_header { Signature::find(line) } else { call(line.trim_start()) };
    signature.filter(is_lowered).is_some_and(|it| {
        let mut types = it.items.iter().map(|item| type_of(item)).chain([it.result()]);
        types.any(|ty| ty.starts_with(['{', '[', '%']) || ty.starts_with("<{"))
    })
}

/// The lowered call, declaration or header. The values that replace the item `N` are called
/// `PREFIX.N` and `PREFIX.N.length`. The address for a result is `PREFIX.result`.
fn lowered(signature: &Signature<'_>, prefix: &str, types: &Types<'_>) -> String {
    let (mut items, mut lengths, ty) = (Vec::new(), Vec::new(), signature.result());
    let result = match passing(ty, types) {
        Passing::Direct => ty,
        Passing::Unwrapped(scalar) => scalar,
        Passing::String => "void",
        Passing::InMemory => {
            items.push(format!("ptr sret({ty}) {prefix}.result"));
            "void"
        }
    };
    for (index, item) in signature.items.iter().enumerate() {
        let (ty, name) = (type_of(item), format!("{prefix}.{index}"));
        items.push(match passing(ty, types) {
            Passing::Direct => format!("{ty} {}{}", extension(ty), item[ty.len()..].trim_start()),
            Passing::Unwrapped(scalar) => format!("{scalar} {}{name}", extension(scalar)),
            Passing::InMemory => format!("ptr byval({ty}) align {} {name}", types.layout(ty).align),
            Passing::String => {
                lengths.push(format!("i64 {name}.length"));
                format!("ptr {name}")
            }
        });
    }
    let Signature { head, name, tail, .. } = signature;
    let head = head.trim_end().strip_suffix(ty).unwrap_or(head);
    // A caller must not rely on the extension, since the callee may return another type.
    let extension = if head.starts_with("define ") { extension(result) } else { "" };
    // The callee's attributes may deny that it accesses memory.
    let has_memory = items.iter().any(|it| it.contains(" byval(") || it.contains(" sret("));
    let tail = if has_memory && head.starts_with("declare ") { ")" } else { tail };
    format!("{head}{extension}{result} {name}({}{tail}", [items, lengths].concat().join(", "))
}

/// Instructions that define `result`, of type `ty`, with the bits of the typed value `from`.
fn reinterpret(from: &str, result: &str, ty: &str, slots: &mut Vec<String>) -> [String; 2] {
    slots.push(format!("{result}.slot = alloca {ty}"));
    [format!("store {from}, ptr {result}.slot"), format!("{result} = load {ty}, ptr {result}.slot")]
}

/// `slots` collects the allocations for the function's first block.
fn lower_call(
    call: &Signature<'_>,
    result: &str,
    prefix: &str,
    types: &Types<'_>,
    slots: &mut Vec<String>,
) -> Vec<String> {
    let mut lines = Vec::new();
    for (index, item) in call.items.iter().enumerate() {
        let (ty, name) = (type_of(item), format!("{prefix}.{index}"));
        match passing(ty, types) {
            Passing::Direct => {}
            Passing::Unwrapped(scalar) => lines.extend(reinterpret(item, &name, scalar, slots)),
            Passing::InMemory => {
                slots.push(format!("{name} = alloca {ty}"));
                lines.push(format!("store {item}, ptr {name}"));
            }
            Passing::String => lines.extend([
                format!("{name} = extractvalue {item}, 0"),
                format!("{name}.length = extractvalue {item}, 1"),
            ]),
        }
    }
    let (ty, call) = (call.result(), lowered(call, prefix, types));
    match passing(ty, types) {
        Passing::Direct if ty == "void" => lines.push(call),
        Passing::Direct => lines.push(format!("{result} = {call}")),
        Passing::String => lines.extend([call, format!("{result} = freeze {ty} poison")]),
        Passing::Unwrapped(scalar) => {
            lines.push(format!("{prefix}.result = {call}"));
            lines.extend(reinterpret(&format!("{scalar} {prefix}.result"), result, ty, slots));
        }
        Passing::InMemory => {
            slots.push(format!("{prefix}.result = alloca {ty}"));
            lines.extend([call, format!("{result} = load {ty}, ptr {prefix}.result")]);
        }
    }
    lines
}

fn lower_definition(function: &mut Function, types: &Types<'_>) {
    let header = function.header.clone();
    let Some(signature) = Signature::find(&header) else { return };
    function.header = lowered(&signature, "%abi", types);
    let (mut slots, mut entry) = (Vec::new(), Vec::new());
    for (index, item) in signature.items.iter().enumerate() {
        let (ty, name) = (type_of(item), format!("%abi.{index}"));
        let original = item.rsplit(' ').next().unwrap_or(item);
        match passing(ty, types) {
            Passing::Direct => {}
            Passing::Unwrapped(scalar) => {
                entry.extend(reinterpret(&format!("{scalar} {name}"), original, ty, &mut slots));
            }
            Passing::InMemory => entry.push(format!("{original} = load {ty}, ptr {name}")),
            Passing::String => entry.extend([
                format!("{name}.part = insertvalue {ty} poison, ptr {name}, 0"),
                format!("{original} = insertvalue {ty} {name}.part, i64 {name}.length, 1"),
            ]),
        }
    }
    function.replace(|index, line| {
        let value = *list(line.strip_prefix("ret ")?).0.first()?;
        Some(match passing(signature.result(), types) {
            Passing::Direct => return None,
            Passing::String => vec!["ret void".to_owned()],
            Passing::InMemory => vec![format!("store {value}, ptr %abi.result"), "ret void".into()],
            Passing::Unwrapped(scalar) => {
                let name = format!("%abi.return{index}");
                let [store, load] = reinterpret(value, &name, scalar, &mut slots);
                vec![store, load, format!("ret {scalar} {name}")]
            }
        })
    });
    function.prepend(slots.into_iter().chain(entry));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn declarations_get_the_types_that_clang_uses() {
        let types = Types::read("%one = type { [1 x i8] }\n");
        let declared = "declare { float, float } @f({ ptr, i64 }, %one, { i32, double }) #0";
        let expected = "declare void @f(ptr sret({ float, float }) %a.result, ptr %a.0, \
            i8 signext %a.1, ptr byval({ i32, double }) align 8 %a.2, i64 %a.0.length)";
        assert_eq!(lowered(&declaration(declared).unwrap(), "%a", &types), expected);
    }
}
