//! Embeds the sources of our C library (`toolchain/libc`) in the executable.

use std::collections::BTreeSet;

/// Path and text of every header and source file, from `build.rs`.
pub(super) const FILES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/posix.rs"));

/// The files of the 32-bit library, with the shared and the specific ones in the same folders.
pub(super) fn files_32() -> impl Iterator<Item = (&'static str, &'static str)> {
    let files = FILES.iter().filter(|(name, _)| !name.starts_with("wasm64/"));
    files.map(|(name, text)| (name.strip_prefix("wasm32/").unwrap_or(name), *text))
}

/// The functions that the library intercepts: each `__wrap_NAME` needs the linker's `--wrap=NAME`.
pub(super) fn wrapped() -> BTreeSet<&'static str> {
    files_32().flat_map(|(_, text)| wrapped_in(text)).collect()
}

fn wrapped_in(text: &str) -> impl Iterator<Item = &str> {
    let is_name = |it: char| it.is_ascii_alphanumeric() || it == '_';
    text.split("__wrap_").skip(1).filter_map(move |rest| {
        let (name, after) = rest.split_at(rest.find(|it| !is_name(it))?);
        (!name.is_empty() && after.starts_with('(')).then_some(name)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wrappers_are_found_by_their_declarations() {
        let text = "/* __wrap_NAME is */ int __wrap___wasi_fd_read(int fd); void __wrap_exit(int);";
        assert_eq!(wrapped_in(text).collect::<Vec<_>>(), ["__wasi_fd_read", "exit"]);
        assert!(wrapped().contains("__wasi_proc_exit"));
    }
}
