//! Runs the official WASI preview 1 test suite in the Linux-like environment of sandbox profile 3.
//!
//! The suite is not part of this repository. `WASI_TESTSUITE` must name a folder of compiled tests,
//! with a subfolder for each language; otherwise this test is reported as ignored.

#![expect(clippy::unwrap_used, reason = "a panic fails the test")]
#![expect(clippy::print_stdout, reason = "the test prints a summary")]

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use libtest_mimic::{Arguments, Completion, Trial};
use manyhands_prepare::prepare;
use manyhands_sandbox::{
    AppErrorKind, Content, Control, GuestEnvironment, Input, Outcome, Sandbox, Unit, run,
};
use serde::Deserialize;

/// The test that does not apply to this sandbox, and the reason.
const SKIPPED: (&str, &str) =
    ("c/sock_shutdown-invalid_fd", "descriptor 3 is a preopened folder here");

/// The JSON file that accompanies a test program.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct TestSpec {
    args: Vec<String>,
    dirs: Vec<String>,
    env: BTreeMap<String, String>,
    exit_code: u32,
    stdout: Option<String>,
}

fn main() -> ExitCode {
    let trial = Trial::ignorable_test("every_program_passes", || Ok(every_program_passes()));
    libtest_mimic::run(&Arguments::from_args(), vec![trial]).exit_code()
}

fn every_program_passes() -> Completion {
    let Some(suite) = std::env::var_os("WASI_TESTSUITE").map(PathBuf::from) else {
        return Completion::ignored_with("set WASI_TESTSUITE to the WASI test suite's folder");
    };
    assert!(suite.is_dir(), "WASI_TESTSUITE is not a folder: {}", suite.display());
    let sandbox = Sandbox::new(None).unwrap();
    let (mut passed, mut failed) = (0, Vec::new());
    for program in programs(&suite) {
        let name = program.strip_prefix(&suite).unwrap().with_extension("");
        let name = name.to_str().unwrap().to_owned();
        if name == SKIPPED.0 {
            println!("skipped {name}: {}", SKIPPED.1);
            continue;
        }
        match run_test(&sandbox, &program) {
            Ok(()) => passed += 1,
            Err(reason) => failed.push(format!("{name}: {reason}")),
        }
    }
    println!("{passed} programs passed, {} failed", failed.len());
    assert!(failed.is_empty() && passed > 0, "{}", failed.join("\n"));
    Completion::Completed
}

fn programs(suite: &Path) -> Vec<PathBuf> {
    let folders = ["assemblyscript", "c", "rust"].map(|folder| fs::read_dir(suite.join(folder)));
    let entries = folders.into_iter().flat_map(Result::unwrap).map(|entry| entry.unwrap().path());
    let mut programs: Vec<PathBuf> =
        entries.filter(|path| path.extension().is_some_and(|ext| ext == "wasm")).collect();
    programs.sort();
    assert!(!programs.is_empty(), "no programs in {}", suite.display());
    programs
}

fn run_test(sandbox: &Sandbox, path: &Path) -> Result<(), String> {
    let spec: TestSpec = match fs::read(path.with_extension("json")) {
        Ok(text) => serde_json::from_slice(&text).unwrap(),
        Err(_) => TestSpec::default(),
    };
    let prepared = prepare(&fs::read(path).unwrap()).map_err(|refusal| refusal.to_string())?;
    let program = sandbox.load(&prepared.digest, || Ok(prepared.bytes)).unwrap();
    let report = run(&program, unit(path, &spec), Control::default());
    let outputs = match report.outcome {
        Outcome::Success(outputs) if spec.exit_code == 0 => outputs,
        Outcome::AppError(error) if error.kind == AppErrorKind::Exit(spec.exit_code) => {
            return Ok(());
        }
        other => return Err(format!("{other:?}")),
    };
    let stdout =
        outputs.iter().find(|output| output.name == "stdout").map(|output| &output.content);
    let stdout = match stdout {
        Some(Content::Inline(bytes)) => String::from_utf8_lossy(bytes).into_owned(),
        Some(Content::File(_)) | None => String::new(),
    };
    let is_expected = spec.stdout.as_ref().is_none_or(|text| *text == stdout);
    if is_expected { Ok(()) } else { Err(format!("unexpected stdout: {stdout:?}")) }
}

fn unit(path: &Path, spec: &TestSpec) -> Unit {
    // Pass `/tmp` in place of a preopened folder. The C tests instead look for the folder in their
    // working folder, so its files also become inputs.
    let map_arg =
        |arg: &String| if spec.dirs.contains(arg) { "/tmp".to_owned() } else { arg.clone() };
    let inputs = spec.dirs.iter().flat_map(|dir| inputs(&path.with_file_name(dir), dir));
    Unit {
        args: std::iter::once("program".to_owned()).chain(spec.args.iter().map(map_arg)).collect(),
        inputs: inputs.collect(),
        seed: [7; 32],
        // Setting a guest environment selects profile 3.
        furniture: Some(GuestEnvironment {
            env: spec.env.iter().map(|(name, value)| format!("{name}={value}")).collect(),
            outputs: Vec::new(),
        }),
        ..Unit::default()
    }
}

/// All files below `folder`, plus a placeholder in each empty folder.
fn inputs(folder: &Path, name: &str) -> Vec<Input> {
    let entries: Vec<PathBuf> =
        fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect();
    if entries.is_empty() {
        return vec![Input::new(format!("{name}/.keep"), Vec::new())];
    }
    let nested = entries.iter().flat_map(|path| {
        let name = format!("{name}/{}", path.file_name().unwrap().to_str().unwrap());
        if path.is_dir() {
            inputs(path, &name)
        } else {
            vec![Input::new(name, fs::read(path).unwrap())]
        }
    });
    nested.collect()
}
