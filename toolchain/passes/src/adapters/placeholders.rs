//! Adds the placeholders to the LLVM IR of a C file.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use crate::llvm::{Signature, type_of};

/// The first constant in a placeholder. Its own address follows, then the callee's, then that of
/// the callee's [`COMPOUND`] symbol. The linker sets the address of an absent symbol to 0.
pub(super) const MARKER: i64 = 0x6d68_2d61_6461_7074;

/// The suffix of a symbol that is defined for each function that takes or returns a non-scalar.
const COMPOUND: &str = ".is.compound";

/// The types that take one register on x86-64, and one value in WebAssembly.
const SCALARS: [&str; 8] = ["void", "i8", "i16", "i32", "i64", "ptr", "float", "double"];

/// The result's type, followed by the parameters' types.
fn types<'a>(signature: &Signature<'a>) -> Vec<&'a str> {
    let result = signature.head.split_whitespace().next_back().unwrap_or_default();
    [result].into_iter().chain(signature.items.iter().map(|it| type_of(it))).collect()
}

fn is_scalar(signature: &Signature<'_>) -> bool {
    let is_in_memory = |item: &&str| item.contains(" byval(") || item.contains(" sret(");
    types(signature).iter().all(|it| SCALARS.contains(it) || *it == "...")
        && !signature.items.iter().any(is_in_memory)
}

/// Redirects the direct calls in `ir` that may not match their callee.
#[must_use]
pub fn redirect(ir: &str) -> String {
    let (mut declared, mut symbols) = (BTreeMap::new(), BTreeMap::new());
    for line in ir.lines().filter(|it| it.starts_with("declare ") || it.starts_with("define ")) {
        // C++ always has prototypes.
        let Some(function) = Signature::find(line).filter(|it| !it.name.starts_with("@_Z")) else {
            continue;
        };
        let is_defined = line.starts_with("define ") && !line.contains(" available_externally ");
        if is_defined && !is_scalar(&function) {
            let linkage = if line.starts_with("define internal ") { "internal" } else { "weak" };
            symbols.insert(function.name, format!("{linkage} constant i8 0"));
        }
        declared.insert(function.name, types(&function));
    }
    // A static callee needs a placeholder that no other file shares.
    let mut file = DefaultHasher::new();
    ir.hash(&mut file);
    let (mut output, mut placeholders) = (String::with_capacity(ir.len()), BTreeMap::new());
    for line in ir.split_inclusive('\n') {
        let call = Some(line).filter(|it| it.starts_with("  ") && it.contains(" call "));
        let call = call.and_then(Signature::find).filter(|call| {
            let is_plain = !call.head.contains('"') && !call.name.starts_with("@llvm.");
            // Without a prototype, the declaration has just `...`.
            let may_differ = declared.get(call.name).is_some_and(|it| *it != types(call));
            is_plain && may_differ && is_scalar(call)
        });
        let Some(call) = call else {
            output.push_str(line);
            continue;
        };
        let name = format!("{}.adapter.{}.{:x}", call.name, types(&call).join("."), file.finish());
        _ = write!(output, "{}{name}({}{}", call.head, call.items.join(", "), call.tail);
        placeholders.insert(name, call);
    }
    for (name, call) in &placeholders {
        symbols.entry(call.name).or_insert_with(|| "extern_weak constant i8".into());
        output.push_str(&placeholder(name, call));
    }
    for (name, definition) in symbols {
        _ = writeln!(output, "{name}{COMPOUND} = {definition}");
    }
    output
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
    for constant in [format!("i64 {MARKER}")].into_iter().chain(pointers) {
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
}
