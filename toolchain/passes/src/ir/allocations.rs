//! Keeps a C++ program's calls of `new` and `delete`, by editing LLVM IR.
//!
//! Clang removes many that GCC keeps. The heap then has another layout, which changes the result of
//! a program that writes past the end of a block without harm on Linux.

use crate::llvm::words;

/// Marks the calls in `ir` as ordinary ones. Clang gives the attribute only to these calls.
#[must_use]
pub fn keep(ir: &str) -> String {
    let start = ir.find("\nattributes #").unwrap_or(ir.len());
    let (code, attributes) = ir.split_at(start);
    [code, &attributes.replace("= { builtin ", "= { nobuiltin ")].concat()
}

/// Whether `line` is a group of attributes that lets the optimiser remove a call.
pub(super) fn is_missed(line: &str) -> bool {
    line.starts_with("attributes #") && words(line).any(|it| it == "builtin")
}
