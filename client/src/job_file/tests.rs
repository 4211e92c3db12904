//! Tests of valid job files, and the fixture that the submodules share.

mod checkpoint;
mod errors;
#[cfg(target_os = "linux")]
mod formats;
mod manual;

use std::fs;
use std::path::Path;

use manyhands_core::base::time::Span;
use manyhands_core::job::manifest::{Source, Values};
use manyhands_core::job::private::JobSecret;
use manyhands_core::job::requirement::Kind;
use tempfile::TempDir;

use super::{JobFile, JobFileError};

/// A command that does nothing.
const COMMAND: &str = r#"(module (memory (export "memory") 1) (func (export "_start")))"#;

const SECRET: JobSecret = JobSecret([7; 32]);

/// A temporary folder with the module `a.wasm`.
struct Folder(TempDir);

impl Folder {
    fn new() -> Self {
        let folder = Self(tempfile::tempdir().unwrap());
        folder.file("a.wasm", &wat::parse_str(COMMAND).unwrap())
    }

    fn file(self, path: &str, bytes: &[u8]) -> Self {
        let path = self.0.path().join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, bytes).unwrap();
        self
    }

    fn path(&self) -> &Path {
        self.0.path()
    }

    /// Reads a job file that has `name` and `module` on lines 1 and 2, followed by `rest`.
    fn job(&self, rest: &str) -> Result<JobFile, JobFileError> {
        self.text(&format!("name = \"j\"\nmodule = \"a.wasm\"\n{rest}"))
    }

    fn text(&self, text: &str) -> Result<JobFile, JobFileError> {
        let path = self.path().join("job.toml");
        fs::write(&path, text).unwrap();
        JobFile::read(&path, SECRET)
    }
}

#[test]
fn minimal_job_file_has_one_unit_and_defaults() {
    let job = Folder::new().job("").unwrap();
    assert_eq!(job.manifest.units_total(), 1);
    let draft = job.manifest.draft();
    assert_eq!((draft.app.kind, draft.app.memory_bytes_max), (Kind::Command, 256 << 20));
    assert_eq!((draft.policy.quorum, draft.policy.replicas_max), (2, 8));
    // The module and the manifest.
    assert_eq!(job.blobs.len(), 2);
    assert!(job.blobs.iter().any(|blob| blob.digest == job.digest));
}

#[test]
fn listing_stdout_in_outputs_changes_nothing() {
    let folder = Folder::new();
    let [listed, plain] = ["outputs = [\"stdout\"]", ""].map(|rest| folder.job(rest).unwrap());
    assert_eq!(listed.encoded, plain.encoded);
}

#[test]
fn placeholders_match_columns_case_insensitively() {
    let folder = Folder::new().file("t.csv", b"MASS,Spin\n1.5,up\n2,down\n");
    let job = folder.job("args = [\"{mass}\", \"{Spin}\"]\n[[axis]]\ntable = \"t.csv\"").unwrap();
    assert_eq!(job.manifest.unit(1).unwrap().args, ["2", "down"]);
}

#[test]
fn job_file_with_many_keys_is_resolved() {
    let folder = Folder::new()
        .file("ref/b.dat", b"b")
        .file("ref/a.dat", b"a")
        .file("sky/2.fil", b"two")
        .file("sky/1.fil", b"one")
        .file("in.txt", b"stdin");
    let job = folder
        .job(
            r#"
            description = "uses many keys"
            kind = "command"
            args = ["--n={n}", "{mode}", "{{}}"]
            outputs = ["hits.csv", "plots/waterfall.png"]
            memory = "1 GiB"
            priority = 7
            stdin = { file = "in.txt" }
            input = [
                { path = "ref", files = "ref/*.dat" },
                { path = "sky.fil", axis = "sky" },
                { file = "in.txt" },
            ]
            quorum = { size = 3, replicas = 9 }
            [limits]
            deadline = "1 day"
            lease = "30 s"
            cpu = "2 h"
            output = "8 MiB"
            log = "1 KiB"
            [[axis]]
            name = "n"
            range = { start = 10, end = 0, step = -5 }
            [[axis]]
            name = "mode"
            values = ["fast", 3, 0.10, true]
            [[axis]]
            name = "sky"
            files = ["sky/2.*", "sky/*.fil"]
            "#,
        )
        .unwrap();
    assert_eq!(job.manifest.units_total(), 3 * 4 * 2);
    let draft = job.manifest.draft();
    let paths: Vec<&str> = draft.inputs.iter().map(|input| input.path.as_str()).collect();
    assert_eq!(paths, ["ref/a.dat", "ref/b.dat", "sky.fil", "in.txt"]);
    assert_eq!(draft.inputs[2].source, Source::Axis("sky".into()));
    let Values::Files(sky) = &draft.axes[2].values else { panic!("not files") };
    assert_eq!(sky.iter().map(|file| file.name.as_str()).collect::<Vec<_>>(), ["2.fil", "1.fil"]);
    let unit = job.manifest.unit(4).unwrap();
    assert_eq!(unit.args, ["--n=10", "0.10", "{}"]);
    assert_eq!((draft.policy.quorum, draft.policy.replicas_max, draft.policy.priority), (3, 9, 7));
    assert_eq!(draft.policy.deadline_ms, Span::hours(24));
    assert_eq!(draft.policy.log_bytes_max, 1024);
    // Module, manifest, a.dat, b.dat, in.txt (used twice), 1.fil, 2.fil.
    assert_eq!(job.blobs.len(), 7);
}

#[test]
fn kind_is_detected_from_the_module() {
    let step = r#"(module (memory (export "memory") 1)
        (func (export "manyhands_step") (result i32) i32.const 1))"#;
    let folder = Folder::new().file("a.wasm", &wat::parse_str(step).unwrap());
    let job = folder.job("").unwrap();
    assert_eq!(job.manifest.draft().app.kind, Kind::Step);
}

#[test]
fn manifest_is_independent_of_the_folder() {
    let job = "args = [\"{f}\"]\n[[axis]]\nname = \"f\"\nfiles = \"data/*\"\n";
    let folder = || Folder::new().file("data/b", b"2").file("data/a", b"1");
    let (first, second) = (folder(), folder());
    assert_ne!(first.path(), second.path());
    assert_eq!(first.job(job).unwrap().encoded, second.job(job).unwrap().encoded);
}

#[test]
fn glob_characters_in_the_folder_name_are_literal() {
    let folder = Folder::new();
    let subfolder = folder.path().join("[a]*");
    fs::create_dir(&subfolder).unwrap();
    fs::write(subfolder.join("x.dat"), "x").unwrap();
    fs::write(subfolder.join("a.wasm"), wat::parse_str(COMMAND).unwrap()).unwrap();
    let text = "name = \"j\"\nmodule = \"a.wasm\"\n[[input]]\nfiles = \"*.dat\"\n";
    fs::write(subfolder.join("job.toml"), text).unwrap();
    let job = JobFile::read(&subfolder.join("job.toml"), SECRET).unwrap();
    assert_eq!(job.manifest.draft().inputs.len(), 1);
}

#[test]
fn examples_are_reproducible() {
    let examples = Path::new(env!("CARGO_MANIFEST_DIR")).join("../examples");
    for (path, units) in [("mersenne/job.toml", 669), ("dedoppler/job.toml", 6)] {
        let path = examples.join(path);
        let (first, second) =
            (JobFile::read(&path, SECRET).unwrap(), JobFile::read(&path, SECRET).unwrap());
        assert_eq!(first.manifest.units_total(), units, "{}", path.display());
        assert_eq!(first.encoded, second.encoded);
    }
}
