//! Emulates `-fcommon`, which lets several C files each define `int n;`. WebAssembly has no common
//! symbols, so these tentative definitions become weak symbols.

use std::borrow::Cow;
use std::collections::BTreeSet;

/// Options that make clang print the sources' LLVM IR instead of compiling them.
pub const PRINT_IR: &str = "\
    -fcommon -w -fsyntax-only -Xclang -emit-llvm -Xclang -disable-llvm-passes -Xclang -o -Xclang -";

/// A header that makes the tentative definitions in `ir` weak.
///
/// It applies to all sources of the compilation, so it leaves out a variable that one of them
/// initialises: the link then fails instead of losing the value.
#[must_use]
pub fn header(ir: &str) -> String {
    let (mut tentative, mut initialised) = (BTreeSet::new(), BTreeSet::new());
    for (name, rest) in ir.lines().filter_map(|line| line.strip_prefix('@')?.split_once(" = ")) {
        match rest.split(' ').next() {
            Some("common") => tentative.insert(name),
            Some("external" | "extern_weak") => false,
            _ => initialised.insert(name),
        };
    }
    let is_identifier = |name: &&&str| name.chars().all(|it| it.is_alphanumeric() || it == '_');
    let names = tentative.difference(&initialised).filter(is_identifier);
    names.flat_map(|name| ["#pragma weak ", name, "\n"]).collect()
}

/// Makes the common symbols in `ir` weak. 64-bit code gets this instead of a [`header`].
#[doc(hidden)]
#[must_use]
pub fn as_weak(ir: &str) -> String {
    let weakened = |line: &str| {
        let (name, rest) = line.strip_prefix('@')?.split_once(" = ")?;
        Some(format!("@{name} = weak {}", rest.strip_prefix("common ")?))
    };
    let lines = ir.split_inclusive('\n');
    lines.map(|line| weakened(line).map_or(Cow::Borrowed(line), Cow::Owned)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_variables_without_an_initialiser_become_weak() {
        let ir = "@a = common global i32 0\n@b = common global i32 0\n@.lock = common global i8 0\n\
                  @a = external global i32\n@b = hidden global i32 42\n";
        assert_eq!(header(ir), "#pragma weak a\n");
    }

    #[test]
    fn only_the_linkage_becomes_weak() {
        let ir = |linkage| format!("@a = {linkage} global i32 0\n@s = constant c\" = common \"\n");
        assert_eq!(as_weak(&ir("common")), ir("weak"));
    }
}
