//! Filters linker options, dropping those that are specific to ELF linkers.

use std::ffi::OsString;

use super::matches_any;

/// Prefix of a comma-separated list of linker options.
pub(crate) const FOR_LINKER: &str = "-Wl,";

/// Options of ELF linkers that wasm-ld does not support or need, without their dashes.
const ELF: &str = "\
    as-needed no-as-needed no-add-needed copy-dt-needed-entries no-copy-dt-needed-entries \
    start-group end-group ( ) hash-style Bsymbolic Bsymbolic-functions Bstatic Bdynamic \
    enable-new-dtags disable-new-dtags no-undefined allow-shlib-undefined warn-common sort-common \
    eh-frame-hdr no-keep-memory exclude-libs icf E export-dynamic relax no-relax push-state \
    pop-state dependency-file compress-debug-sections pie";

/// ELF linker options that take a value. Of `-z`, only `stack-size` applies.
const ELF_WITH_VALUE: &str = "rpath rpath-link R soname h version-script dynamic-list z";

/// Joins options with their values, and adjacent linker options into one list: libtool and CMake
/// pass a linker option and its value separately.
pub(crate) fn joined(args: &[OsString]) -> Vec<OsString> {
    let mut clang_args: Vec<OsString> = Vec::new();
    let mut rest = args.iter().peekable();
    while let Some(option) = rest.next() {
        let value = rest.peek().and_then(|it| it.to_str()).filter(|it| !it.contains(','));
        let pair = match (option.to_str(), value) {
            (Some("-Xlinker"), Some(value)) => Some(format!("{FOR_LINKER}{value}")),
            (Some("-z"), Some(value)) => Some(format!("{FOR_LINKER}-z,{value}")),
            (Some("--param"), Some(value)) => Some(format!("--param={value}")),
            (Some(name @ ("-I" | "-L" | "-l" | "-isystem")), Some(value)) => {
                Some(format!("{name}{value}"))
            }
            _ => None,
        };
        if pair.is_some() {
            rest.next();
        }
        let option = pair.map_or_else(|| option.clone(), OsString::from);
        let list = clang_args.last_mut().filter(|it| it.to_string_lossy().starts_with(FOR_LINKER));
        match (list, option.to_str().and_then(|it| it.strip_prefix(FOR_LINKER))) {
            (Some(list), Some(more)) => list.push(format!(",{more}")),
            _ => clang_args.push(option),
        }
    }
    clang_args
}

/// The options of a comma-separated list that apply to wasm-ld.
pub(super) fn filter_linker_options(options: &str) -> Vec<&str> {
    let mut supported = Vec::new();
    let mut rest = options.split(',');
    while let Some(option) = rest.next() {
        let name = option.trim_start_matches('-');
        let (name, value) = match name.split_once('=') {
            Some((name, value)) => (name, Some(value)),
            None => (name, None),
        };
        let is_option = option.starts_with('-');
        if is_option && matches_any(ELF_WITH_VALUE, name) {
            let value = value.or_else(|| rest.next()).unwrap_or_default();
            if name == "z" && value.starts_with("stack-size") {
                supported.extend(["-z", value]);
            }
        } else if !is_option || !matches_any(ELF, name) {
            supported.push(option);
        }
    }
    supported
}
