//! A coordinator and its workers as real processes in a temporary folder.

use std::collections::BTreeMap;
use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::Output;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use serde_json::Value;
use socket2::Socket;
use tempfile::TempDir;

use crate::process::{Environment, Process, TIMEOUT, run, stderr, stdout};

/// A guest that prints the time and 20,000 random bytes.
pub const DICE: &str = include_str!("dice.wat");

/// A coordinator, its workers, and a scientist's profile.
pub struct Grid {
    dir: TempDir,
    coordinator: Option<Process>,
    workers: BTreeMap<String, Process>,
    port: String,
    /// Keeps other tests from getting the port while the coordinator is down.
    reservation: Option<Socket>,
    /// Variables for the coordinator and for workers, by name.
    environments: BTreeMap<String, Environment>,
}

/// A job that a test submitted.
#[derive(Clone, Copy)]
pub struct JobNumber(pub u64);

impl Grid {
    /// Starts a coordinator, and joins it as a scientist.
    pub fn start() -> Self {
        Self::start_with("")
    }

    /// Like [`Grid::start`], with extra coordinator settings.
    pub fn start_with(settings: &str) -> Self {
        let mut grid = Self::stopped(settings);
        grid.start_coordinator();
        grid.join_as_scientist();
        grid
    }

    /// A folder with the settings of a coordinator that has not started yet.
    pub fn stopped(settings: &str) -> Self {
        let dir = tempfile::tempdir().expect("a folder");
        let config = format!("listen = \"127.0.0.1:0\"\nheartbeat = \"1 s\"\n{settings}");
        fs::write(dir.path().join("coordinator.toml"), config).expect("the settings are written");
        Self::in_folder(dir)
    }

    fn in_folder(dir: TempDir) -> Self {
        let (workers, environments) = Default::default();
        Self { dir, coordinator: None, workers, port: "0".into(), reservation: None, environments }
    }

    pub fn join_as_scientist(&self) {
        self.ok(&["join", &self.invite(&["--role", "scientist"])]);
    }

    /// Sets variables for later starts of `coordinator` or of a worker.
    pub fn set_environment(&mut self, name: &str, environment: Environment) {
        self.environments.insert(name.to_owned(), environment);
    }

    /// Starts a process that logs to `NAME.log`.
    fn spawn(&self, name: &str, args: &[&str]) -> Process {
        let environment = self.environments.get(name).cloned().unwrap_or_default();
        Process::logging(args, environment, &self.path(&format!("{name}.log")))
    }

    /// Starts a coordinator in a folder that already has its settings, and possibly its data.
    pub fn open(dir: TempDir) -> Self {
        let mut grid = Self::in_folder(dir);
        grid.start_coordinator();
        grid
    }

    /// A grid with workers of different volunteers.
    pub fn with_workers(names: &[&str]) -> Self {
        let mut grid = Self::start();
        for name in names {
            grid.add_worker(name, name, "");
        }
        grid
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    pub fn text(&self, name: &str) -> String {
        self.path(name).to_string_lossy().into_owned()
    }

    pub fn start_coordinator(&mut self) {
        self.start_coordinator_at("127.0.0.1");
    }

    /// Starts the coordinator on a local IP address, reusing its previous port.
    pub fn start_coordinator_at(&mut self, ip: &str) {
        let (config, data) = (self.text("coordinator.toml"), self.text("coordinator"));
        let listen = format!("{ip}:{}", self.port);
        let args = ["coordinator", "--config", &config, "--data", &data, "--listen", &listen];
        let process = self.spawn("coordinator", &args);
        let invite = process.wait_for(|line| line.starts_with("manyhands://"));
        let port = invite.split([':', '/']).nth(4).expect("an invite has a port");
        self.port = port.to_owned();
        self.coordinator = Some(process);
    }

    /// The port on which the coordinator listens.
    pub fn port(&self) -> &str {
        &self.port
    }

    /// Adds a line to the coordinator's settings, for its next start.
    pub fn set(&self, line: &str) {
        let path = self.path("coordinator.toml");
        let text = fs::read_to_string(&path).expect("settings");
        fs::write(&path, format!("{line}{text}")).expect("the settings are written");
    }

    /// Kills the coordinator, and returns the Unix time after the kill, in milliseconds.
    #[expect(clippy::disallowed_methods, reason = "compared with the coordinator's timestamps")]
    pub fn stop_coordinator(&mut self) -> u64 {
        self.coordinator.take().expect("a coordinator runs").kill();
        self.reserve_port();
        let unix_time = SystemTime::now().duration_since(UNIX_EPOCH).expect("a clock");
        u64::try_from(unix_time.as_millis()).expect("a time")
    }

    pub fn coordinator(&self) -> &Process {
        self.coordinator.as_ref().expect("a coordinator runs")
    }

    /// Stops the coordinator gracefully with SIGTERM.
    pub fn terminate_coordinator(&mut self) {
        assert_eq!(self.coordinator.take().expect("a coordinator runs").terminate(), Some(0));
        self.reserve_port();
    }

    fn reserve_port(&mut self) {
        if cfg!(target_os = "linux") {
            self.reservation = crate::http::reserve_port(self.port.parse().expect("a port")).ok();
        }
    }

    /// Asserts that the job ended after `time_ms`, so that an event at that time could affect it.
    pub fn assert_ended_after(&self, job: JobNumber, time_ms: u64) {
        let job = self.job(job);
        let ended_at_ms = job["ended_at_ms"].as_u64().expect("a job that has ended");
        assert!(ended_at_ms > time_ms, "it had ended at {time_ms} already: {job}");
    }

    /// Kills the coordinator, and restarts it on the same port.
    pub fn crash_coordinator(&mut self) {
        self.stop_coordinator();
        self.start_coordinator();
    }

    /// Runs `manyhands invite` with these flags, and returns the invite.
    pub fn invite(&self, flags: &[&str]) -> String {
        let data = self.text("coordinator");
        let args: Vec<&str> =
            ["invite", "--data", &data].into_iter().chain(flags.iter().copied()).collect();
        self.ok(&args).trim().to_owned()
    }

    /// Starts a worker with `always = true`, and waits until it is connected.
    pub fn add_worker(&mut self, name: &str, volunteer: &str, settings: &str) {
        self.add_governed_worker(name, volunteer, &format!("always = true\n{settings}"));
    }

    /// Starts a worker and waits until it is connected.
    pub fn add_governed_worker(&mut self, name: &str, volunteer: &str, settings: &str) {
        let invite = self.invite(&["--role", "worker", "--volunteer", volunteer]);
        let connected = |line: &str| line.starts_with("connected");
        self.start_worker(name, &invite, settings).wait_for(connected);
    }

    /// Starts a worker with an invite, and does not wait.
    pub fn start_worker(&mut self, name: &str, invite: &str, settings: &str) -> &Process {
        let config = self.text(&format!("{name}.toml"));
        let data = self.text(name);
        // At idle priority, other load on the machine would starve the test.
        let text = format!(
            "invite = {invite:?}\ndata_dir = {data:?}\nnickname = {name:?}\nslots = 1\n\
             slot_memory = \"256 MiB\"\npriority = \"inherited\"\n{settings}\n"
        );
        fs::write(&config, text).expect("the settings are written");
        self.restart_worker(name)
    }

    /// Starts a worker with its existing settings and data, and does not wait.
    pub fn restart_worker(&mut self, name: &str) -> &Process {
        let config = self.text(&format!("{name}.toml"));
        let process = self.spawn(name, &["worker", "--yes", "--config", &config]);
        self.workers.insert(name.to_owned(), process);
        self.worker(name)
    }

    /// The process of a running worker.
    pub fn worker(&self, name: &str) -> &Process {
        self.workers.get(name).expect("the worker runs")
    }

    /// Kills a worker with SIGKILL.
    pub fn crash_worker(&mut self, name: &str) {
        self.workers.remove(name).expect("the worker runs").kill();
    }

    /// Waits until a worker exits, and returns its exit code.
    pub fn wait_for_worker_exit(&mut self, name: &str) -> Option<i32> {
        self.workers.remove(name).expect("the worker runs").end()
    }

    /// Stops a worker gracefully with SIGTERM.
    pub fn stop_worker(&mut self, name: &str) {
        let code = self.workers.remove(name).expect("the worker runs").terminate();
        assert_eq!(code, Some(0), "a worker exits cleanly on SIGTERM");
    }

    /// Runs a command as the scientist.
    pub fn run(&self, args: &[&str]) -> Output {
        run(&self.path("profile"), args)
    }

    /// Runs a command, asserts that it succeeds, and returns its standard output.
    pub fn ok(&self, args: &[&str]) -> String {
        let output = self.run(args);
        assert!(output.status.success(), "{args:?}: {}", stderr(&output));
        stdout(&output)
    }

    /// Retries a command until it succeeds, and returns its standard output.
    pub fn eventually(&self, args: &[&str]) -> String {
        let end = Instant::now() + TIMEOUT;
        loop {
            let output = self.run(args);
            if output.status.success() {
                return stdout(&output);
            }
            assert!(Instant::now() < end, "{args:?}: {}", stderr(&output));
            std::thread::sleep(Duration::from_millis(100));
        }
    }

    /// Runs a command, asserts its exit code, and returns its standard error.
    pub fn fails(&self, code: i32, args: &[&str]) -> String {
        let output = self.run(args);
        assert_eq!(output.status.code(), Some(code), "{args:?}: {output:?}");
        stderr(&output)
    }

    /// Like [`Grid::ok`], but parses the output as JSON.
    pub fn json(&self, args: &[&str]) -> Value {
        serde_json::from_str(&self.ok(args)).expect("JSON")
    }

    /// Writes a job file with one unit, which tests whether 2^`exponent` - 1 is prime.
    pub fn mersenne(&self, exponent: u32) -> PathBuf {
        let module = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tasks/wasm/mersenne.wasm");
        let text = format!(
            "name = \"mersenne {exponent}\"\nmodule = {module:?}\nargs = [\"{exponent}\"]\n\
             outputs = [\"result.txt\"]\n\
             memory = \"64 MiB\"\n[quorum]\nsize = 1\n"
        );
        let path = self.path(&format!("{exponent}.toml"));
        fs::write(&path, text).expect("the job file is written");
        path
    }

    /// A job file whose units print 20,008 bytes each, which is too much to be stored inline.
    pub fn dice(&self, units: u32, keys: &str) -> PathBuf {
        let module = wat::parse_str(DICE).expect("a program");
        fs::write(self.path("dice.wasm"), module).expect("the program is written");
        let text = format!(
            "name = 'dice'\nmodule = 'dice.wasm'\nmemory = '1 MiB'\nquorum.size = 1\n{keys}\n\
             axis = [{{ name = 'n', range = {{ start = 1, end = {units} }} }}]"
        );
        fs::write(self.path("dice.toml"), text).expect("the job file is written");
        self.path("dice.toml")
    }

    /// A job file whose `units` print this many MiB of random bytes each.
    pub fn large_results(&self, units: u32, mib: u32) -> PathBuf {
        let module = include_str!("large.wat").replace("MIB", &mib.to_string());
        fs::write(self.path("large.wasm"), wat::parse_str(module).expect("a program"))
            .expect("the program is written");
        let text = format!(
            "name = 'large {mib}'\nmodule = 'large.wasm'\nmemory = '2 MiB'\nquorum.size = 1\n\
             limits.output = '{mib} MiB'\n\
             axis = [{{ name = 'n', range = {{ start = 1, end = {units} }} }}]"
        );
        fs::write(self.path("large.toml"), text).expect("the job file is written");
        self.path("large.toml")
    }

    /// The coordinator's file for a blob with these bytes.
    pub fn blob(&self, bytes: &[u8]) -> PathBuf {
        let name = blake3::hash(bytes).to_hex();
        self.path(&format!("coordinator/blobs/{}/{}", &name[..2], &name[2..]))
    }

    pub fn submit(&self, job_file: &Path) -> JobNumber {
        let submitted = self.json(&["submit", &job_file.to_string_lossy(), "--json"]);
        JobNumber(submitted["job"].as_u64().expect("a job number"))
    }

    /// Submits a job file with this text.
    pub fn submit_text(&self, text: &str) -> JobNumber {
        fs::write(self.path("job.toml"), text).expect("the job file is written");
        self.submit(&self.path("job.toml"))
    }

    /// Starts `manyhands watch` for the job.
    pub fn watch(&self, job: JobNumber) -> Process {
        let (profile, job) = (self.text("profile"), job.0.to_string());
        Process::start(&["--profile", &profile, "watch", &job])
    }

    /// Waits until `count` units of the job have ended.
    pub fn wait_until_ended(&self, job: JobNumber, count: u64) {
        self.watch(job).wait_for(|line| units_ended(line).is_some_and(|ended| ended >= count));
    }

    /// Polls until `condition` holds.
    #[track_caller]
    pub fn wait_until(&self, condition: impl Fn(&Self) -> bool) {
        let end = Instant::now() + TIMEOUT;
        while !condition(self) {
            assert!(Instant::now() < end, "timed out waiting for a condition");
            std::thread::sleep(Duration::from_millis(100));
        }
    }

    /// Waits until the job has finished, and returns its outputs by file name.
    pub fn finish(&self, job: JobNumber) -> BTreeMap<String, Vec<u8>> {
        self.watch(job).wait_for(|line| line.contains("is finished"));
        self.fetch(job)
    }

    /// Fetches the job's outputs so far, by file name.
    pub fn fetch(&self, job: JobNumber) -> BTreeMap<String, Vec<u8>> {
        let (dir, job) = (self.path(&format!("results-{}", job.0)), job.0.to_string());
        self.ok(&["fetch", &job, "--to", &dir.to_string_lossy()]);
        // Skip the hidden file that records which job the outputs belong to.
        files(&dir).into_iter().filter(|(name, _)| !name.starts_with('.')).collect()
    }

    pub fn job(&self, job: JobNumber) -> Value {
        self.json(&["jobs", &job.0.to_string(), "--json"])
    }

    pub fn receipt(&self, job: JobNumber) -> Value {
        self.json(&["receipt", &job.0.to_string(), "--json"])
    }

    /// Verifies the ledger, which rules out double grants, and counts the job's credit grants.
    pub fn paid(&self, job: JobNumber) -> u64 {
        let ledger = self.text("ledger.jsonl");
        self.ok(&["ledger", "export", &ledger]);
        let output = self.ok(&["ledger", "verify", &ledger]);
        assert!(output.contains("none missing or changed"), "{output}");
        let rows = fs::read_to_string(&ledger).expect("an exported ledger");
        let grant = format!("\"job\":{},\"kind\":\"grant\"", job.0);
        rows.lines().filter(|row| row.contains(&grant)).count() as u64
    }

    /// The coordinator's row for the host with this nickname.
    pub fn host(&self, nickname: &str) -> Value {
        let hosts = self.hosts();
        let mut all = hosts.as_array().expect("a list").iter();
        all.find(|host| host["nickname"] == nickname).expect("the host has enrolled").clone()
    }

    /// What `manyhands worker status --json` prints for a worker.
    pub fn status(&self, worker: &str) -> Value {
        self.json(&["worker", "status", "--json", "--data", &self.text(worker)])
    }

    pub fn hosts(&self) -> Value {
        self.json(&["hosts", "--data", &self.text("coordinator"), "--json"])
    }
}

/// Like [`DICE`], with up to 400,000 random bytes.
pub fn dice_module(random_bytes: u32) -> Vec<u8> {
    let text = DICE
        .replace("const 20008", &format!("const {}", random_bytes + 8))
        .replace("const 20000", &format!("const {random_bytes}"))
        .replace(r#""memory") 1"#, r#""memory") 7"#);
    wat::parse_str(text).expect("a program")
}

/// A job file of the repository's examples.
pub fn example(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../examples").join(name)
}

/// A job of ten short units of a C command, with a quorum of two.
pub fn graphs_job() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../sandbox/guests/graphs.toml")
}

/// Parses the number of ended units from a line like `job 1: 133 of 669 units done, …, 2 failed`.
fn units_ended(line: &str) -> Option<u64> {
    let (_, rest) = line.split_once(": ")?;
    let words: Vec<&str> = rest.split([' ', ',', ';']).collect();
    let is_ended = |pair: &&[&str]| matches!(pair[1], "failed" | "skipped" | "cancelled");
    let others = words.windows(2).filter(is_ended).filter_map(|pair| pair[0].parse::<u64>().ok());
    Some(rest.split_once(" of ")?.0.parse::<u64>().ok()? + others.sum::<u64>())
}

/// Reads all files below a folder, keyed by relative path.
pub fn files(dir: &Path) -> BTreeMap<String, Vec<u8>> {
    let mut contents = BTreeMap::new();
    let mut folders = vec![dir.to_owned()];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder).expect("a folder") {
            let path = entry.expect("an entry").path();
            if path.is_dir() {
                folders.push(path);
                continue;
            }
            // A worker's folder has a socket.
            if !path.is_file() {
                continue;
            }
            let name = path.strip_prefix(dir).expect("below").to_string_lossy().into_owned();
            contents.insert(name, fs::read(&path).expect("a file"));
        }
    }
    contents
}

/// Replaces a folder with these files, which only their owner can read.
pub fn write_files(dir: &Path, files: &BTreeMap<String, Vec<u8>>) {
    manyhands_os::disk::remove(dir).expect("the old folder is removed");
    for (name, bytes) in files {
        let path = dir.join(name);
        fs::create_dir_all(path.parent().expect("a folder")).expect("the folder is made");
        let mut options = fs::File::options();
        let file = manyhands_os::disk::private(options.create(true).write(true)).open(path);
        file.and_then(|mut file| file.write_all(bytes)).expect("the file is written");
    }
}

/// Makes a blob's file so old that a sweep removes it, unless something references it.
pub fn expire_grace(blob: &Path) {
    let file = fs::File::options().write(true).open(blob);
    file.and_then(|file| file.set_modified(UNIX_EPOCH)).expect("the time is set");
}
