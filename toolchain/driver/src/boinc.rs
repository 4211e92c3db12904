//! Gives BOINC applications our library and its headers, wherever their builds look for BOINC's.

use std::ffi::OsString;
use std::fs;
use std::path::Path;

use manyhands_toolchain::diagnostics::Findings;

/// The folder of the headers in the sysroot. Their names, such as `config.h`, are too common to be
/// visible to every program.
pub(super) const FOLDER: &str = "boinc";

const LIBRARIES: [&str; 4] = ["boinc", "boinc_api", "boinc_graphics2", "boinc_opencl"];

/// One of these is in a folder from which a build gets BOINC's own headers.
const OWN_HEADERS: [&str; 4] = ["boinc_api.h", "app_ipc.h", "api/boinc_api.h", "boinc/boinc_api.h"];

const INCLUDE_OPTIONS: [&str; 2] = ["-I", "-isystem"];

/// Rewrites the arguments of a 64-bit build.
pub(super) fn substitute(args: &[OsString], sysroot: &Path) -> Vec<OsString> {
    let (mut result, mut needs_library) = (Vec::new(), false);
    let is_own_source = args.iter().any(|it| is_in_own_tree(Path::new(it)));
    for (index, argument) in args.iter().enumerate() {
        let text = argument.to_string_lossy();
        let follows_output = index > 0 && args[index - 1] == "-o";
        if is_library(&text) && !follows_output {
            needs_library = true;
            continue;
        }
        for option in INCLUDE_OPTIONS.into_iter().filter(|_| !is_own_source) {
            let folder = match text.strip_prefix(option) {
                Some("") => args.get(index + 1).map(Path::new),
                joined => joined.map(Path::new),
            };
            if folder.is_some_and(|it| OWN_HEADERS.iter().any(|name| it.join(name).is_file())) {
                result.extend([option.into(), sysroot.join(FOLDER).into()]);
            }
        }
        result.push(argument.clone());
    }
    if needs_library {
        result.extend(["-lmanyhands-boinc", "-lstdc++"].map(OsString::from));
    }
    let is_search_path = |it: &&OsString| it.as_encoded_bytes().starts_with(b"-I");
    // Clang would search a folder that it gets twice only at the later place.
    if !result.contains(&sysroot.join(FOLDER).into())
        && args.iter().filter(is_search_path).any(|it| mentions_boinc(it.as_encoded_bytes()))
    {
        result.extend(header_options(sysroot));
    }
    result
}

/// The options that add our headers, if the build lacks one in a file that mentions BOINC.
pub(super) fn for_missing_header(findings: &Findings, sysroot: &Path) -> Option<Vec<OsString>> {
    let (file, header) = findings.missing_header.as_ref()?;
    let is_ours = sysroot.join(FOLDER).join(header).is_file();
    (is_ours && mentions_boinc(&fs::read(file).ok()?)).then(|| header_options(sysroot))
}

fn header_options(sysroot: &Path) -> Vec<OsString> {
    vec!["-idirafter".into(), sysroot.join(FOLDER).into()]
}

fn mentions_boinc(text: &[u8]) -> bool {
    text.windows(FOLDER.len()).any(|it| it.eq_ignore_ascii_case(FOLDER.as_bytes()))
}

/// Whether `path` is a source file of BOINC itself, which needs its own headers.
fn is_in_own_tree(path: &Path) -> bool {
    path.extension().is_some_and(|it| it == "c" || it == "cpp")
        && OWN_HEADERS[..2].iter().any(|name| path.with_file_name(name).is_file())
}

fn is_library(argument: &str) -> bool {
    let file = argument.trim_start_matches("-l:").rsplit('/').next().unwrap_or_default();
    let stem = file.strip_suffix(".a").or_else(|| file.strip_suffix(".so"));
    let name = stem.and_then(|it| it.strip_prefix("lib")).or_else(|| argument.strip_prefix("-l"));
    name.is_some_and(|it| LIBRARIES.contains(&it))
}
