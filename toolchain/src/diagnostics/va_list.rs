//! Corrects `&list` for a `va_list` parameter.
//!
//! Portable code expects a `va_list *` from it unless `__x86_64__` is defined. Our `va_list` is an
//! array as on that processor, so the parameter itself is that pointer.

use super::{Fix, position};

const CAST: &str = "(__builtin_va_list *)";

pub(super) const ERROR: &str = "\
    the address of a `va_list` parameter is not a `va_list *`, because that type is an array as on \
    x86-64. Use `va_copy`, or add `-D__x86_64__ -D__amd64__` if the source has code for that case";

/// Whether a warning is about such an address.
pub(super) fn is_mismatch(message: &str) -> bool {
    message.starts_with("incompatible pointer types")
        && message.contains("'__builtin_va_list (**)[3]'")
}

/// The candidates for an expression at `origin`, which is the warning's or that of a macro's note.
pub(super) fn fixes(origin: &str) -> impl Iterator<Item = Fix> {
    ["", "("].into_iter().filter_map(move |prefix| {
        let (file, line, column) = position(origin)?;
        Some(Fix {
            file: file.to_owned(),
            line,
            columns: (column, column.checked_add(prefix.len() + 1)?),
            replacement: format!("{prefix}{CAST}"),
        })
    })
}

/// Whether `replacement` is one of those, and `text` is what it expects.
pub(super) fn replaces(replacement: &[u8], text: &[u8]) -> bool {
    let prefix = replacement.strip_suffix(CAST.as_bytes());
    prefix.is_some() && prefix == text.strip_suffix(b"&")
}
