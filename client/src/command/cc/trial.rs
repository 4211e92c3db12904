//! `manyhands cc-run`: runs a program that a build has just compiled, such as a test of
//! `configure` or a code generator, in the grid's sandbox.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::io::{self, Read as _, Write as _};
use std::path::{Component, Path};
use std::process::ExitCode;
use std::{env, fs};

use bytes::Bytes;
use manyhands_prepare::prepare;
use manyhands_worker::sandbox::{
    AppErrorKind, Content, Control, FILES_MAX, GuestEnvironment, Input, LOG_BYTES_MAX, Limits,
    Outcome, Output, Sandbox, Unit, run,
};

use crate::failure::Failure;

/// The command that starts a program which was made for that.
pub(super) const RUN: &str = "cc-run";

/// More than any question of a build needs.
const LIMITS: Limits = Limits {
    memory_bytes: 4 << 30,
    output_bytes: 1 << 30,
    scratch_bytes: 1 << 30,
    files: FILES_MAX,
    log_bytes: LOG_BYTES_MAX,
    cpu_ms: 3_600_000,
};

/// The largest input file.
const INPUT_BYTES_MAX: u64 = 1 << 30;

/// What the system reads at the beginning of a script.
const MARK: &[u8] = b"#!";

/// The module behind a first line that names this program as its interpreter.
pub(super) fn runnable(module: &[u8]) -> io::Result<Vec<u8>> {
    let this = env::current_exe()?;
    let mut script = MARK.to_vec();
    script.extend(this.as_os_str().as_encoded_bytes());
    script.extend(format!(" {RUN}\n").bytes());
    script.extend(module);
    Ok(script)
}

/// Undoes [`runnable`], if the file at `path` still exists and is such a program.
pub(super) fn make_plain(path: &Path) -> io::Result<()> {
    let Ok(script) = fs::read(path) else { return Ok(()) };
    let module = without_interpreter(&script);
    if module.len() == script.len() || !module.starts_with(b"\0asm") {
        return Ok(());
    }
    // What the program has generated stays up to date.
    let modified = fs::metadata(path)?.modified()?;
    let mut file = fs::File::create(path)?;
    file.write_all(module)?;
    file.set_modified(modified)
}

fn without_interpreter(script: &[u8]) -> &[u8] {
    match script.strip_prefix(MARK) {
        Some(rest) => rest.splitn(2, |byte| *byte == b'\n').nth(1).unwrap_or_default(),
        None => script,
    }
}

/// Runs a program with its arguments; ends with its exit code.
pub(super) fn run_trial(arguments: &[OsString]) -> Result<ExitCode, Failure> {
    let Some(path) = arguments.first() else {
        return Err(Failure::bad_input(format!("{RUN} needs a program")));
    };
    let script = fs::read(path)?;
    let module = without_interpreter(&script);
    let prepared = prepare(module).map_err(|refusal| Failure::failed(refusal.to_string()))?;
    let sandbox = Sandbox::new(None).map_err(|error| Failure::failed(error.to_string()))?;
    let program = sandbox.load(&prepared.digest, || Ok(prepared.bytes));
    let program = program.map_err(|error| Failure::failed(error.to_string()))?;
    let mut unit = unit(arguments)?;
    let report = run(&program, unit.clone(), Control::default());
    io::stderr().write_all(report.log.as_bytes())?;
    match report.outcome {
        Outcome::Success(outputs) => write(outputs).map(|()| ExitCode::SUCCESS),
        Outcome::AppError(error) => {
            let AppErrorKind::Exit(code) = error.kind else {
                return Err(Failure::failed(error.to_string()));
            };
            // A failed run has no outputs. Runs are deterministic, so a second one that takes this
            // exit code for success has those that the first one wrote.
            unit.furniture = Some(furniture(vec![format!("MANYHANDS_SUCCESS={code}")]));
            if let Outcome::Success(outputs) = run(&program, unit, Control::default()).outcome {
                write(outputs)?;
            }
            Ok(ExitCode::from(u8::try_from(code & 0xff).unwrap_or(1)))
        }
        Outcome::HostError(error) => Err(Failure::failed(error.to_string())),
        Outcome::Drained(_) | Outcome::Halted(_) => Err(Failure::failed("the run was stopped")),
    }
}

/// A unit whose inputs are the files below the working folder that the arguments name.
fn unit(arguments: &[OsString]) -> io::Result<Unit> {
    let args: Vec<String> = arguments.iter().map(|it| it.to_string_lossy().into_owned()).collect();
    let names = args.iter().skip(1).map(|it| it.trim_start_matches("./"));
    let is_below = |name: &&str| {
        let path = Path::new(name);
        path.components().all(|it| matches!(it, Component::Normal(_))) && path.is_file()
    };
    let mut inputs = Vec::new();
    for name in names.filter(is_below).collect::<BTreeSet<_>>() {
        inputs.push(Input::new(name, read(fs::File::open(name)?)?));
    }
    let furniture = Some(furniture(Vec::new()));
    Ok(Unit { args, stdin: stdin()?, inputs, seed: [0; 32], limits: LIMITS, furniture })
}

fn furniture(env: Vec<String>) -> GuestEnvironment {
    GuestEnvironment { env, outputs: vec!["**".to_owned()] }
}

/// Standard input if it is a file. A unit needs all of it in advance, and a terminal or an
/// inherited pipe may never end.
fn stdin() -> io::Result<Bytes> {
    const STDIN: &str = "/dev/stdin";
    if Path::new(STDIN).is_file() { read(io::stdin()) } else { Ok(Bytes::new()) }
}

fn read(file: impl io::Read) -> io::Result<Bytes> {
    let mut bytes = Vec::new();
    if file.take(INPUT_BYTES_MAX + 1).read_to_end(&mut bytes)? as u64 > INPUT_BYTES_MAX {
        return Err(io::ErrorKind::FileTooLarge.into());
    }
    Ok(bytes.into())
}

fn write(outputs: Vec<Output>) -> Result<(), Failure> {
    for output in outputs {
        let bytes = match output.content {
            Content::Inline(bytes) => bytes,
            Content::File(path) => fs::read(path)?.into(),
        };
        match output.name.strip_prefix("out/").map(Path::new) {
            Some(file) => {
                fs::create_dir_all(file.parent().unwrap_or(file))?;
                fs::write(file, bytes)?;
            }
            None => io::stdout().write_all(&bytes)?,
        }
    }
    Ok(())
}
