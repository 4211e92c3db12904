//! For `-m32`, emulates `-fcommon`, which lets several C files each define `int n;`. WebAssembly
//! has no common symbols, so these tentative definitions become weak symbols.

use std::collections::BTreeSet;

#[doc(hidden)]
pub use manyhands_passes::internal::as_weak;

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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_variables_without_an_initialiser_become_weak() {
        let ir = "@a = common global i32 0\n@b = common global i32 0\n@.lock = common global i8 0\n\
                  @a = external global i32\n@b = hidden global i32 42\n";
        assert_eq!(header(ir), "#pragma weak a\n");
    }
}
