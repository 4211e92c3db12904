//! Which profile a job needs: the lowest one, so that workers of earlier releases compute it, too.

use manyhands_core::job::manifest::{Draft, profile};
use manyhands_prepare::{Kind, Report};

/// Functions of WASI that do nothing in the first profile.
const FURNISHED_IMPORTS: [&str; 5] = [
    "wasi_snapshot_preview1.path_symlink",
    "wasi_snapshot_preview1.path_link",
    "wasi_snapshot_preview1.path_readlink",
    "wasi_snapshot_preview1.path_filestat_set_times",
    "wasi_snapshot_preview1.fd_filestat_set_times",
];

/// What the names of functions begin with that are the grid's own.
const OWN: &str = "manyhands.";

/// Texts in a program that looks for what the first profile does not have.
const FURNISHED_TEXTS: [&[u8]; 5] =
    [b"HOME\0", b"TMPDIR\0", b"/dev/urandom", b"/dev/null", b"/dev/std"];

/// How programs name the only folders that the first profile has for inputs and outputs.
const FOLDERS: [&str; 4] = ["/in/", "/out/", "/in\0", "/out\0"];

/// A text in every program that `manyhands cc` links, and in none from releases that gave a job
/// without files the first profile. Jobs of those programs thus keep their digests.
const CC_MARKER: &[u8] = b"null pointer: the program wrote through one";

/// What makes a job need more than the first profile, in words that follow "the job has"; `None` if nothing does.
pub(super) fn need(draft: &Draft, module: &[u8], report: &Report) -> Option<&'static str> {
    let imports =
        |names: &[&str]| names.iter().any(|name| report.imports.iter().any(|it| it == name));
    let has = |text: &[u8]| memchr::memmem::find(module, text).is_some();
    if let Some(need) = profile::need(draft) {
        return Some(need);
    }
    if report.profile_min > profile::FIRST {
        return Some("a program that throws exceptions, warms up, or is larger than 64 MiB");
    }
    // Who writes for the grid knows what is there.
    if report.kind == Kind::Step || report.imports.iter().any(|name| name.starts_with(OWN)) {
        return None;
    }
    if imports(&FURNISHED_IMPORTS) || FURNISHED_TEXTS.iter().any(|text| has(text)) {
        return Some("a program that looks for links, devices or a home folder");
    }
    let has_files =
        !draft.inputs.is_empty() || !draft.outputs.is_empty() || has(b"/tmp") || has(CC_MARKER);
    let is_told = |text: &String| FOLDERS.iter().any(|folder| format!("{text}\0").contains(folder));
    let knows_folders =
        FOLDERS.iter().any(|folder| has(folder.as_bytes())) || draft.args.iter().any(is_told);
    let opens_files = imports(&["wasi_snapshot_preview1.path_open"]);
    (has_files && opens_files && !knows_folders).then_some("a program that works in its own folder")
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::Path;

    use crate::job_file::JobFile;
    use manyhands_core::job::private::JobSecret;

    fn profile(path: &Path) -> u32 {
        JobFile::read(path, JobSecret([0; 32])).unwrap().manifest.draft().app.profile
    }

    /// Workers of the first release go on with them.
    #[test]
    fn the_examples_are_content_with_the_first_profile() {
        let examples = Path::new(env!("CARGO_MANIFEST_DIR")).join("../examples");
        for job in ["mersenne/job.toml", "dedoppler/job.toml", "../worker/tests/guests/graphs.toml"]
        {
            assert_eq!(profile(&examples.join(job)), 2, "{job}");
        }
    }

    #[test]
    fn what_a_program_names_tells_which_folders_it_knows() {
        let folder = tempfile::tempdir().unwrap();
        let job = |text: &str, rest: &str| {
            let module = format!(
                r#"(module (import "wasi_snapshot_preview1" "path_open"
                    (func (param i32 i32 i32 i32 i32 i64 i64 i32 i32) (result i32)))
                (memory (export "memory") 1) (data (i32.const 0) "{text}\\00") (func (export "_start")))"#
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
