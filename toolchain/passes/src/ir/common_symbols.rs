//! Makes common symbols weak, since WebAssembly has none. `-fcommon` needs them.

use std::borrow::Cow;

use crate::llvm::words;

/// Makes the common symbols in `ir` weak.
#[must_use]
pub fn as_weak(ir: &str) -> String {
    let weakened = |line: &str| {
        let (name, rest) = line.strip_prefix('@')?.split_once(" = ")?;
        Some(format!("@{name} = weak {}", rest.strip_prefix("common ")?))
    };
    let lines = ir.split_inclusive('\n');
    lines.map(|line| weakened(line).map_or(Cow::Borrowed(line), Cow::Owned)).collect()
}

/// Whether `line` defines a common symbol.
pub(super) fn is_missed(line: &str) -> bool {
    line.starts_with('@') && line.contains(" common ") && words(line).any(|it| it == "common")
}
