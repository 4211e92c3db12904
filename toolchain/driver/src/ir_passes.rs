//! `manyhands cc-clang CLANG ARGS...`: runs clang, and edits the LLVM IR between its front end and
//! its optimiser. All 64-bit code is compiled this way, including the sysroot.

use std::ffi::OsString;
use std::io::{self, Write as _};
use std::path::Path;
use std::process::{Command, ExitCode, ExitStatus, Stdio};
use std::{env, fs};

use manyhands_console::failure::Failure;
use manyhands_passes::embedded_files;
use manyhands_passes::internal::edit_c;
use manyhands_passes::varargs::ARRAY_VA_LIST;
use manyhands_toolchain::abi::CLANG_SUBCOMMAND;
use manyhands_toolchain::jobs::{Job, Listing};

use crate::link::common_blocks;
use crate::messages::{exit_code, unrecognised};

/// Set while the sysroot is built. Its functions' internal effects, as in `malloc`, do not matter.
const SYSROOT_VARIABLE: &str = "MANYHANDS_CC_BUILDS_SYSROOT";

pub(crate) fn run(command_line: &[OsString]) -> Result<ExitCode, Failure> {
    let Some((clang, arguments)) = command_line.split_first() else {
        return Err(Failure::bad_input(format!("{CLANG_SUBCOMMAND} needs the path of clang")));
    };
    let quiet =
        [&["--start-no-unused-arguments"], &ARRAY_VA_LIST[..], &["--end-no-unused-arguments"]];
    let ours = quiet.concat().into_iter().map(OsString::from);
    let arguments: &Vec<OsString> = &arguments.iter().cloned().chain(ours).collect();
    let scratch = tempfile::tempdir()?;
    let ir = scratch.path().join("edited.ll");
    let is_ours = |job: &Job| job.split(&ir).is_some() || common_blocks::is_link(job);
    let Some(listing) = list_jobs(clang, arguments, scratch.path())?
        .filter(|listing| listing.jobs.iter().any(is_ours))
    else {
        return Ok(exit_code(Command::new(clang).args(arguments).status()?));
    };
    io::stderr().write_all(&listing.warnings)?;
    if arguments.iter().any(|it| it.as_encoded_bytes().starts_with(b"-MJ")) {
        // The driver writes that compilation database itself.
        Command::new(clang).args(arguments).args(["-fdriver-only", "-w"]).status()?;
    }
    let is_verbose = arguments.iter().any(|it| it == "-v" || it == "--verbose");
    let is_analysed = env::var_os(SYSROOT_VARIABLE).is_none();
    for mut job in listing.jobs {
        if is_verbose {
            // CMake reads the implicit libraries from the linker's command.
            writeln!(io::stderr(), " {}", job.0.join(" ".as_ref()).display())?;
        }
        if common_blocks::is_link(&job) {
            job.0.extend(common_blocks::define(&job, clang, scratch.path())?.map(Into::into));
        }
        let status = run_job(&job, &ir, is_analysed)?;
        if !status.success() {
            return Ok(exit_code(status));
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// The jobs for `arguments`. `None` if clang should handle them itself, errors included.
fn list_jobs(
    clang: &OsString,
    arguments: &[OsString],
    scratch: &Path,
) -> io::Result<Option<Listing>> {
    if arguments.iter().any(|it| it == "-E" || it == "-###") {
        return Ok(None);
    }
    let mut driver = Command::new(clang);
    driver.arg("-###").args(arguments).env("TMPDIR", scratch).stdin(Stdio::null());
    let output = driver.output()?;
    if !output.status.success() {
        return Ok(None);
    }
    let listing = Listing::parse(&output.stderr);
    listing.map(Some).ok_or_else(|| io::Error::other("cannot parse the output of `clang -###`"))
}

fn run_job(job: &Job, ir: &Path, is_analysed: bool) -> Result<ExitStatus, Failure> {
    let Some([front, back]) = job.split(ir) else { return Ok(command(job).status()?) };
    let output = command(&front).stdin(Stdio::inherit()).stderr(Stdio::inherit()).output()?;
    if !output.status.success() {
        return Ok(output.status);
    }
    let edited = edit_c(&output.stdout, is_analysed).checked().map_err(unrecognised)?;
    let (edited, back) = match embedded_files::adapt(&edited) {
        Some(adapted) => (adapted, back.without_lto()),
        None => (edited, back),
    };
    fs::write(ir, edited)?;
    Ok(command(&back).status()?)
}

fn command(job: &Job) -> Command {
    let mut command = Command::new(&job.0[0]);
    command.args(&job.0[1..]);
    command
}
