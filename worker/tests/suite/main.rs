//! The WASI project's own test programs for preview 1, in a furnished sandbox.
//!
//! They are no part of this repository: `WASI_TESTSUITE` names the folder of compiled ones, with a folder for each language.

#![expect(clippy::unwrap_used, reason = "a test ends at the first surprise")]
#![expect(clippy::print_stdout, reason = "how many programs passed is asked for")]

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use manyhands_prepare::prepare;
use manyhands_worker::sandbox::{
    AppErrorKind, Content, Control, GuestEnvironment, Input, Limits, Outcome, Sandbox, Unit, run,
};
use serde::Deserialize;

/// A program that finds something else here, and what that is.
const ELSEWHERE: (&str, &str) =
    ("c/sock_shutdown-invalid_fd", "descriptor 3 is a folder, and not free");

/// How a program is run, and what is expected of it.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Expected {
    args: Vec<String>,
    dirs: Vec<String>,
    env: BTreeMap<String, String>,
    exit_code: u32,
    stdout: Option<String>,
}

fn main() -> ExitCode {
    manyhands_test_support::run_trials!(every_program_passes)
}

fn every_program_passes() -> Result<(), String> {
    let suite = std::env::var_os("WASI_TESTSUITE").map(PathBuf::from);
    let Some(suite) = suite.filter(|suite| suite.is_dir()) else {
        return Err("there is no WASI test suite here: WASI_TESTSUITE names its folder".to_owned());
    };
    let sandbox = Sandbox::new(None).unwrap();
    let (mut passed, mut failed) = (0, Vec::new());
    for program in programs(&suite) {
        let name = program.strip_prefix(&suite).unwrap().with_extension("");
        let name = name.to_str().unwrap().to_owned();
        if name == ELSEWHERE.0 {
            println!("left out: {name}: {}", ELSEWHERE.1);
            continue;
        }
        match try_out(&sandbox, &program) {
            Ok(()) => passed += 1,
            Err(why) => failed.push(format!("{name}: {why}")),
        }
    }
    println!("{passed} programs passed, {} failed", failed.len());
    assert!(failed.is_empty() && passed > 0, "{}", failed.join("\n"));
    Ok(())
}

fn programs(suite: &Path) -> Vec<PathBuf> {
    let folders = ["assemblyscript", "c", "rust"].map(|folder| fs::read_dir(suite.join(folder)));
    let entries = folders.into_iter().flat_map(Result::unwrap).map(|entry| entry.unwrap().path());
    let mut programs: Vec<PathBuf> =
        entries.filter(|path| path.extension().is_some_and(|it| it == "wasm")).collect();
    programs.sort();
    assert!(!programs.is_empty(), "no programs in {}", suite.display());
    programs
}

fn try_out(sandbox: &Sandbox, path: &Path) -> Result<(), String> {
    let expected: Expected = match fs::read(path.with_extension("json")) {
        Ok(text) => serde_json::from_slice(&text).unwrap(),
        Err(_) => Expected::default(),
    };
    let prepared = prepare(&fs::read(path).unwrap()).map_err(|refusal| refusal.to_string())?;
    let program = sandbox.load(&prepared.digest, || Ok(prepared.bytes)).unwrap();
    let report = run(&program, unit(path, &expected), Control::default());
    let outputs = match report.outcome {
        Outcome::Success(outputs) if expected.exit_code == 0 => outputs,
        Outcome::AppError(error) if error.kind == AppErrorKind::Exit(expected.exit_code) => {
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
    let is_expected = expected.stdout.as_ref().is_none_or(|wanted| *wanted == stdout);
    if is_expected { Ok(()) } else { Err(format!("it printed {stdout:?}")) }
}

fn unit(path: &Path, expected: &Expected) -> Unit {
    // A folder that is to be open from the beginning is `/tmp` here; programs of C look for it beside them.
    let folder =
        |arg: &String| if expected.dirs.contains(arg) { "/tmp".to_owned() } else { arg.clone() };
    let inputs = expected.dirs.iter().flat_map(|dir| inputs(&path.with_file_name(dir), dir));
    Unit {
        args: std::iter::once("program".to_owned())
            .chain(expected.args.iter().map(folder))
            .collect(),
        stdin: bytes::Bytes::new(),
        inputs: inputs.collect(),
        seed: [7; 32],
        limits: Limits::default(),
        furniture: Some(GuestEnvironment {
            env: expected.env.iter().map(|(name, value)| format!("{name}={value}")).collect(),
            outputs: Vec::new(),
        }),
    }
}

/// All files below `folder`, and one in each that is empty.
fn inputs(folder: &Path, name: &str) -> Vec<Input> {
    let entries: Vec<PathBuf> =
        fs::read_dir(folder).unwrap().map(|it| it.unwrap().path()).collect();
    if entries.is_empty() {
        return vec![Input::new(format!("{name}/.keep"), Vec::new())];
    }
    let below = entries.iter().flat_map(|path| {
        let name = format!("{name}/{}", path.file_name().unwrap().to_str().unwrap());
        if path.is_dir() {
            inputs(path, &name)
        } else {
            vec![Input::new(name, fs::read(path).unwrap())]
        }
    });
    below.collect()
}
