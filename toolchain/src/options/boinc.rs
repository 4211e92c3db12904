//! Gives BOINC applications our library and its headers, wherever their builds look for BOINC's.

use std::ffi::OsString;
use std::fs;
use std::path::Path;

use crate::options::gcc_options::{joined, library_name};

/// The folder of the headers in the sysroot. Their names, such as `config.h`, are too common to be
/// visible to every program.
pub const FOLDER: &str = "boinc";

const LIBRARIES: [&str; 4] = ["boinc", "boinc_api", "boinc_graphics2", "boinc_opencl"];

/// One of these is in a folder from which a build gets BOINC's own headers.
const OWN_HEADERS: [&str; 4] = ["boinc_api.h", "app_ipc.h", "api/boinc_api.h", "boinc/boinc_api.h"];

const INCLUDE_OPTIONS: [&str; 2] = ["-I", "-isystem"];

/// Rewrites the arguments of a 64-bit build.
#[must_use]
pub fn substitute(args: &[OsString], sysroot: &Path) -> Vec<OsString> {
    let args = joined(args);
    let is_own_source = args.iter().any(|it| is_in_own_tree(Path::new(it)));
    let (mut result, mut needs_library) = (Vec::new(), false);
    let (mut has_headers, mut searches_boinc) = (false, false);
    for (index, argument) in args.iter().enumerate() {
        let text = argument.to_string_lossy();
        let is_output = args[..index].last().is_some_and(|it| it == "-o");
        if !is_output && library_name(&text).is_some_and(|it| LIBRARIES.contains(&it)) {
            needs_library = true;
            continue;
        }
        for option in INCLUDE_OPTIONS {
            let Some(folder) = text.strip_prefix(option) else { continue };
            searches_boinc |= mentions_boinc(folder.as_bytes());
            if !is_own_source && OWN_HEADERS.iter().any(|it| Path::new(folder).join(it).is_file()) {
                result.extend([option.into(), sysroot.join(FOLDER).into()]);
                has_headers = true;
            }
        }
        result.push(argument.clone());
    }
    if needs_library {
        result.extend(["-lmanyhands-boinc", "-lstdc++"].map(OsString::from));
    }
    // Clang would search a folder that it gets twice only at the later place.
    if searches_boinc && !has_headers {
        result.extend(header_options(sysroot));
    }
    result
}

/// The options that add our headers, if `header` is one of them and `file` mentions BOINC.
#[must_use]
pub fn for_missing_header(file: &str, header: &str, sysroot: &Path) -> Option<Vec<OsString>> {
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

#[cfg(test)]
mod tests {
    use super::*;

    fn substituted(line: &str) -> OsString {
        let args: Vec<OsString> = line.split(' ').map(OsString::from).collect();
        substitute(&args, Path::new("s")).join(" ".as_ref())
    }

    #[test]
    fn every_spelling_of_the_library_is_replaced() {
        for library in ["-lboinc_api", "-l boinc", "-l:libboinc.a", "../lib/libboinc_api.so"] {
            assert_eq!(substituted(&format!("{library} a.o")), "a.o -lmanyhands-boinc -lstdc++");
        }
        assert_eq!(substituted("-lboinc_zip -o libboinc.a"), "-lboinc_zip -o libboinc.a");
    }

    #[test]
    fn missing_folder_of_boinc_gets_our_headers() {
        let expected =
            format!("-I../BOINC/api -idirafter {}", Path::new("s").join(FOLDER).display());
        assert_eq!(substituted("-I../BOINC/api"), *expected);
        assert_eq!(substituted("-I ../BOINC/api"), *expected);
        assert_eq!(substituted("-Iinclude boinc.c"), "-Iinclude boinc.c");
    }
}
