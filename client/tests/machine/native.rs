//! Native jobs on real workers. The image is a root folder with this machine's shell and tools, and
//! with `probe.c`.

pub(crate) mod conda;
pub(crate) mod isolation;
pub(crate) mod jobs;
pub(crate) mod lifecycle;
pub(crate) mod limits;

use std::collections::BTreeMap;
use std::fs;
use std::ops::{Deref, DerefMut};
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::sync::OnceLock;

use manyhands_test_support::trial::needs_programs;
use nix::unistd::Pid;
use serde_json::Value;
use tempfile::TempDir;

use crate::grid::{Grid, JobNumber};
use crate::process::{children, stderr, stdout};

const TOOLS: &str = "bash cat chmod cut grep head ln ls mkdir mkfifo mv setsid sleep sort tr wc";

/// The keys that make a job run on the lab's workers, with the tests' image.
const HEADER: &str = "name = 'test'\nimage = 'root'\nhosts = 'lab'\n";

/// A grid whose workers are in the group `lab`, and list the scientist's key.
pub(crate) struct Lab(Grid);

impl Deref for Lab {
    type Target = Grid;

    fn deref(&self) -> &Grid {
        &self.0
    }
}

impl DerefMut for Lab {
    fn deref_mut(&mut self) -> &mut Grid {
        &mut self.0
    }
}

impl Lab {
    /// A grid without workers, or the reason why this machine cannot run native jobs.
    fn empty() -> Result<Self, String> {
        needs_programs("cc ldd")?;
        let lab = Self(Grid::start());
        let data = lab.text("none");
        let doctor = lab.run(&["worker", "doctor", "--native", "--json", "--data", &data]);
        let findings: Vec<Value> = serde_json::from_slice(&doctor.stdout).unwrap();
        let finding = findings.iter().find(|it| it["name"] == "native jobs").unwrap();
        if finding["ok"] != true {
            return Err(finding["detail"].to_string());
        }
        make_root(&lab.path("root"));
        Ok(lab)
    }

    /// A grid with the worker `ada`, which has two slots.
    fn start() -> Result<Self, String> {
        let mut lab = Self::empty()?;
        lab.add("ada", "always = true", "");
        Ok(lab)
    }

    /// Starts a worker with these general and `[project.native]` settings.
    fn add(&mut self, name: &str, settings: &str, native: &str) {
        self.configure(name, settings, native);
        self.restart_worker(name).wait_for(|line| line.starts_with("connected"));
    }

    fn configure(&self, name: &str, settings: &str, native: &str) {
        let invite = self.invite(&["--group", "lab", "--volunteer", name]);
        let (data, key) = (self.text(name), self.ok(&["key"]));
        let text = format!(
            "data_dir = {data:?}\nnickname = {name:?}\nslots = 2\npriority = 'inherited'\n\
             {settings}\n[[project]]\ninvite = {invite:?}\n\
             [project.native]\nsigners = [{:?}]\n{native}",
            key.trim()
        );
        fs::write(self.path(&format!("{name}.toml")), text).unwrap();
    }

    /// Runs a command as the scientist, in the grid's folder and with an image cache there.
    fn command(&self, args: &[&str]) -> Output {
        let mut command = Command::new(env!("CARGO_BIN_EXE_manyhands"));
        command.args(args).current_dir(self.path("")).stdin(Stdio::null());
        command.env("MANYHANDS_PROFILE", self.path("profile"));
        command.env("XDG_CACHE_HOME", self.path("cache")).output().unwrap()
    }

    /// Like [`Lab::command`], but asserts success and returns standard output.
    fn succeed(&self, args: &[&str]) -> String {
        let output = self.command(args);
        assert!(output.status.success(), "{args:?}: {}", stderr(&output));
        stdout(&output)
    }

    fn submit_file(&self, text: &str) -> JobNumber {
        fs::write(self.path("job.toml"), text).unwrap();
        let reply = self.succeed(&["submit", "job.toml", "--json"]);
        JobNumber(serde_json::from_str::<Value>(&reply).unwrap()["job"].as_u64().unwrap())
    }

    /// Submits a shell script as a job with these further keys.
    fn submit_script(&self, script: &str, keys: &str) -> JobNumber {
        self.submit_file(&format!("{HEADER}memory = '256 MiB'\ncommand = '''{script}'''\n{keys}"))
    }

    /// Runs a script as a job of one unit, and returns its standard output.
    #[track_caller]
    fn prints(&self, script: &str, keys: &str) -> String {
        let job = self.submit_script(script, keys);
        let why = self.ended(job);
        assert!(!why.contains("has failed"), "{why}");
        text_of(&self.fetch(job), "stdout")
    }

    /// Runs a script as a job of one unit, and asserts that it fails with the `expected` text.
    #[track_caller]
    fn fails_with(&self, script: &str, keys: &str, expected: &str) -> JobNumber {
        let job = self.submit_script(script, keys);
        let why = self.ended(job);
        assert!(why.contains("has failed") && why.contains(expected), "{script}: {why}");
        job
    }

    /// Waits until the job has ended, and returns what `why` says about its first unit.
    fn ended(&self, job: JobNumber) -> String {
        self.wait_until(|grid| grid.job(job)["ended_at_ms"].is_u64());
        self.ok(&["why", &format!("{}/0", job.0)])
    }

    /// The paths below a worker's folder for native jobs that match a pattern. It follows no link.
    fn find(&self, worker: &str, pattern: &str) -> Vec<PathBuf> {
        let mut find = Command::new("find");
        let output = find.arg(self.path(worker).join("native-jobs")).args(["-path", pattern]);
        stdout(&output.output().unwrap()).lines().map(PathBuf::from).collect()
    }

    /// Waits until the worker runs `count` processes of the probe, and returns them.
    fn probes(&self, worker: &str, count: usize) -> Vec<Pid> {
        let find = |grid: &Grid| {
            let mut all = descendants(grid.worker(worker).id());
            all.retain(|pid| proc_file(*pid, "comm") == "probe\n");
            all
        };
        self.wait_until(|grid| find(grid).len() >= count);
        find(self)
    }
}

/// The text of the only file whose name ends with `name`.
#[track_caller]
fn text_of(files: &BTreeMap<String, Vec<u8>>, name: &str) -> String {
    let found: Vec<_> = files.iter().filter(|(path, _)| path.ends_with(name)).collect();
    let [(_, bytes)] = found[..] else { panic!("{name} in {:?}", files.keys()) };
    String::from_utf8_lossy(bytes).into_owned()
}

/// The number of this machine's cores, unless it has only one.
fn several_cores() -> Result<usize, String> {
    let cores = std::thread::available_parallelism().unwrap().get();
    if cores > 1 { Ok(cores) } else { Err("this machine has one core".to_owned()) }
}

fn descendants(parent: Pid) -> Vec<Pid> {
    children(parent).into_iter().flat_map(|it| descendants(it).into_iter().chain([it])).collect()
}

/// A file in the process's `/proc` folder, or nothing if the process is gone.
fn proc_file(pid: Pid, name: &str) -> String {
    fs::read_to_string(format!("/proc/{pid}/{name}")).unwrap_or_default()
}

/// The process's state as `ps` shows it, or `None` if it has exited.
fn state(pid: Pid) -> Option<char> {
    proc_file(pid, "stat").rsplit_once(") ")?.1.chars().next().filter(|state| *state != 'Z')
}

/// Copies the tools and the probe, with their libraries, into a new root folder.
fn make_root(root: &Path) {
    static PROBE: OnceLock<(TempDir, PathBuf)> = OnceLock::new();
    let (_, probe) = PROBE.get_or_init(|| {
        let folder = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
        let (source, probe) = (folder.path().join("probe.c"), folder.path().join("probe"));
        fs::write(&source, include_str!("native/probe.c")).unwrap();
        let status = Command::new("cc").args(["-pthread", "-o"]).args([&probe, &source]).status();
        assert!(status.unwrap().success());
        (folder, probe)
    });
    let script = r#"set -e; mkdir -p "$0/bin"
        for name; do cp "$(command -v "$name")" "$0/bin/"; done; ln -s bash "$0/bin/sh"
        ldd "$0"/bin/* | grep -o '[[:space:]]/[^ ]*' | sort -u | xargs cp --parents -t "$0""#;
    let mut command = Command::new("sh");
    command.args(["-c", script]).arg(root).arg(probe).args(TOOLS.split(' '));
    assert!(command.status().unwrap().success());
}
