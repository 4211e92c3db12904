//! Guesses whether a job needs a newer sandbox profile than the oldest, `profile::FIRST`. Jobs get
//! the lowest profile that suffices, so that workers of earlier releases can compute them too.

use manyhands_core::job::manifest::{Draft, profile};
use manyhands_prepare::{Kind, Report};

/// WASI functions that do nothing in the first profile.
const NEWER_PROFILE_IMPORTS: [&str; 5] = [
    "wasi_snapshot_preview1.path_symlink",
    "wasi_snapshot_preview1.path_link",
    "wasi_snapshot_preview1.path_readlink",
    "wasi_snapshot_preview1.path_filestat_set_times",
    "wasi_snapshot_preview1.fd_filestat_set_times",
];

/// The prefix of the grid's own host functions.
const SDK_PREFIX: &str = "manyhands.";

/// Strings that show that a program uses something the first profile lacks.
const NEWER_PROFILE_STRINGS: [&[u8]; 5] =
    [b"HOME\0", b"TMPDIR\0", b"/dev/urandom", b"/dev/null", b"/dev/std"];

/// Spellings of `/in` and `/out`, the first profile's only folders for inputs and outputs.
const FOLDERS: [&str; 4] = ["/in/", "/out/", "/in\0", "/out\0"];

/// A string in every program that the current `manyhands cc` links. Programs from earlier releases
/// lack it. Their jobs without files still get the first profile, so the digests do not change.
const CC_MARKER: &[u8] = b"null pointer: the program wrote through one";

/// A custom section of our BOINC library, whose programs report progress but need a working folder.
pub(super) const BOINC_MARKER: &[u8] = b"manyhands.boinc";

/// A function of our 64-bit C library, with which files may be named like the sandbox's folders.
pub(super) const FOLDER_NAMES_MARKER: &[u8] = b"manyhands_avoid_folder";

pub(super) fn needs_newer_profile(draft: &Draft, module: &[u8], report: &Report) -> bool {
    let imports =
        |names: &[&str]| names.iter().any(|name| report.imports.iter().any(|it| it == name));
    let has = |text: &[u8]| memchr::memmem::find(module, text).is_some();
    if profile::need(draft).is_some() || report.profile_min > profile::FIRST || has(BOINC_MARKER) {
        return true;
    }
    // A program written for the grid is assumed to use only what the first profile has.
    if report.kind == Kind::Step || report.imports.iter().any(|name| name.starts_with(SDK_PREFIX)) {
        return false;
    }
    if imports(&NEWER_PROFILE_IMPORTS) || NEWER_PROFILE_STRINGS.iter().any(|text| has(text)) {
        return true;
    }
    let has_files =
        !draft.inputs.is_empty() || !draft.outputs.is_empty() || has(b"/tmp") || has(CC_MARKER);
    let mentions_folder =
        |text: &String| FOLDERS.iter().any(|folder| format!("{text}\0").contains(folder));
    let may_be_file = |at: usize| module[..at].ends_with(b".") && has(FOLDER_NAMES_MARKER);
    let is_named = |folder: &&str| {
        let mut places = memchr::memmem::find_iter(module, folder);
        places.any(|at| folder.ends_with('/') || !may_be_file(at))
    };
    let uses_folders = FOLDERS.iter().any(is_named) || draft.args.iter().any(mentions_folder);
    let opens_files = imports(&["wasi_snapshot_preview1.path_open"]);
    // A program that opens files without mentioning `/in` or `/out` expects a working folder.
    has_files && opens_files && !uses_folders
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::Path;

    use manyhands_core::job::private::JobSecret;

    use crate::job_file::JobFile;

    fn profile(path: &Path) -> u32 {
        JobFile::read(path, JobSecret([0; 32])).unwrap().manifest.draft().app.profile
    }

    /// Workers of the first release must still be able to run them.
    #[test]
    fn examples_use_the_first_profile() {
        let examples = Path::new(env!("CARGO_MANIFEST_DIR")).join("../examples");
        for job in ["mersenne/job.toml", "dedoppler/job.toml", "../sandbox/guests/graphs.toml"] {
            assert_eq!(profile(&examples.join(job)), 2, "{job}");
        }
    }

    #[test]
    fn strings_in_the_module_decide_the_profile() {
        let folder = tempfile::tempdir().unwrap();
        let job = |text: &str, rest: &str| {
            let module = format!(
                r#"(module (import "wasi_snapshot_preview1" "path_open"
                    (func (param i32 i32 i32 i32 i32 i64 i64 i32 i32) (result i32)))
                (memory (export "memory") 1) (data (i32.const 0) "{text}\\00")
                (func (export "_start")))"#
            );
            fs::write(folder.path().join("a.wasm"), wat::parse_str(module).unwrap()).unwrap();
            let path = folder.path().join("job.toml");
            fs::write(&path, format!("name = \"j\"\nmodule = \"a.wasm\"\n{rest}\n")).unwrap();
            profile(&path)
        };
        let result = "outputs = [\"result.txt\"]";
        assert_eq!(job("result.txt", result), 3);
        assert_eq!(job("/out/result.txt", result), 2);
        assert_eq!(job("result.txt", &format!("{result}\nargs = [\"--to=/out\"]")), 2);
        assert_eq!(job("result.txt", &format!("{result}\nprofile = 2")), 2);
        assert_eq!(job("hello", ""), 2);
        assert_eq!(job("null pointer: the program wrote through one", ""), 3);
        assert_eq!(job("null pointer: the program wrote through one /in/a", ""), 2);
        assert_eq!(job("/tmp/%d", ""), 3);
        assert_eq!(job("/dev/urandom", ""), 3);
        assert_eq!(job("/out/a", "outputs = [\"*.txt\"]"), 3);
    }
}
