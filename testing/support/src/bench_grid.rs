//! A coordinator and one worker from a release build, for benchmarks.

use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::{env, fs};

use crate::process::Process;

type Failure = Box<dyn std::error::Error + Send + Sync>;

/// The coordinator and worker processes. Dropping this kills them.
pub struct Grid {
    folder: PathBuf,
    program: PathBuf,
    processes: Vec<Process>,
}

impl Grid {
    /// Starts both processes in `folder`, and returns the coordinator's and the worker's process
    /// id. `settings` is appended to the worker's settings file.
    pub fn start(folder: &Path, settings: &str) -> Result<(Self, [u32; 2]), Failure> {
        let program = program()?;
        let mut grid = Self { folder: folder.to_owned(), program, processes: Vec::new() };
        let data = grid.text("coordinator");
        let args = ["coordinator", "--data", &data, "--listen", "127.0.0.1:0"];
        let coordinator = grid.spawn(&args, |line| line.starts_with("manyhands://"));
        let scientist = grid.run(&["invite", "--data", &data, "--role", "scientist"])?;
        grid.run(&["join", scientist.trim()])?;
        let worker = grid.run(&["invite", "--data", &data, "--role", "worker"])?;
        let (config, home) = (grid.text("worker.toml"), grid.text("worker"));
        let text = format!("invite = {:?}\ndata_dir = {home:?}\n{settings}\n", worker.trim());
        fs::write(&config, text)?;
        let args = ["worker", "--yes", "--config", &config];
        let worker = grid.spawn(&args, |line| line.starts_with("connected"));
        Ok((grid, [coordinator, worker]))
    }

    /// The path of a file in the grid's folder, as a string.
    pub fn text(&self, name: &str) -> String {
        self.folder.join(name).to_string_lossy().into_owned()
    }

    fn command(&self, program: impl AsRef<OsStr>, args: &[&str]) -> Command {
        let mut command = Command::new(program);
        command.args(args).env("MANYHANDS_PROFILE", self.folder.join("profile"));
        command.stdin(Stdio::null()).stderr(Stdio::null());
        command
    }

    /// Starts a daemon in its own session, like a service, and waits for its ready line.
    fn spawn(&mut self, args: &[&str], is_ready: impl Fn(&str) -> bool) -> u32 {
        let program = self.program.to_string_lossy();
        // The child is killed when this process exits for any reason.
        let command_line = [&["setpriv", "--pdeathsig", "KILL", &program], args].concat();
        let process = Process::spawn(self.command("setsid", &command_line));
        process.wait_for(is_ready);
        let id = process.id().as_raw().unsigned_abs();
        self.processes.push(process);
        id
    }

    /// Runs a `manyhands` command, and returns its standard output.
    pub fn run(&self, args: &[&str]) -> Result<String, Failure> {
        let output = self.command(&self.program, args).stderr(Stdio::inherit()).output()?;
        if !output.status.success() {
            return Err(format!("{args:?} failed").into());
        }
        Ok(String::from_utf8(output.stdout)?)
    }
}

/// Returns the binary that `MANYHANDS_BIN` names, or builds one.
fn program() -> Result<PathBuf, Failure> {
    if let Some(program) = env::var_os("MANYHANDS_BIN") {
        return Ok(program.into());
    }
    let cargo = env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    let workspace = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let mut build = Command::new(cargo);
    build.args(["build", "--release", "--workspace", "--bin", "manyhands"]).current_dir(&workspace);
    // Cargo's variables for this package would trigger rebuilds of crates that read them.
    let names = env::vars_os().map(|(name, _)| name);
    let is_package_variable = |name: &OsString| {
        let name = name.to_string_lossy();
        name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_")
    };
    for name in names.filter(is_package_variable) {
        build.env_remove(name);
    }
    if !build.status()?.success() {
        return Err("cannot build the program".into());
    }
    Ok(crate::program("manyhands"))
}
