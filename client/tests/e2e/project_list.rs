//! A volunteer joins, pauses, weights, leaves and erases projects, also while the worker runs.

use std::fs;
use std::io::Write as _;
use std::net::TcpStream;

use manyhands_test_support::job::mersenne_sweep;
use serde_json::Value;

use crate::grid::{Grid, JobNumber};
use crate::http::Address;
use crate::process::{Process, assert_fails, run, stderr, stdout};
use crate::random::Random;

const NAMES: [&str; 3] = ["primes", "stars", "folds"];

/// A worker in a data folder of its own, and its projects.
struct Volunteer {
    grids: Vec<Grid>,
    data: String,
    worker: Option<Process>,
}

impl Volunteer {
    fn new(projects: usize) -> Self {
        let start = |name: &&str| {
            Grid::start_with(&format!("[site]\nname = {name:?}\nlisten = '127.0.0.1:0'"))
        };
        let grids: Vec<Grid> = NAMES[..projects].iter().map(start).collect();
        let data = grids[0].text("volunteer");
        fs::create_dir(&data).unwrap();
        let settings = "slots = 1\nslot_memory = '256 MiB'\npriority = 'inherited'\n\
            always = true\nlan = false\n[peers]\nmode = 'off'";
        fs::write(format!("{data}/settings.toml"), settings).unwrap();
        Self { grids, data, worker: None }
    }

    fn invite(&self, project: usize) -> String {
        self.grids[project].invite(&["--role", "worker"])
    }

    fn address(&self, project: usize) -> String {
        format!("127.0.0.1:{}", self.grids[project].port())
    }

    fn start(&mut self, flags: &[&str]) {
        let args = [&["worker", "--yes", "--data", &self.data], flags].concat();
        self.worker = Some(Process::start(&args));
    }

    fn run(&self, args: &[&str]) -> std::process::Output {
        run(
            &self.grids[0].path("profile-of-ada"),
            &[&["worker"], args, &["--data", &self.data]].concat(),
        )
    }

    fn ok(&self, args: &[&str]) -> String {
        let output = self.run(args);
        assert!(output.status.success(), "{args:?}: {}", stderr(&output));
        stdout(&output)
    }

    /// Uses the line on a project's join page.
    fn join(&mut self, project: usize) {
        let invite = self.invite(project);
        match self.worker {
            Some(_) => drop(self.ok(&["--yes", "--join", &invite])),
            None => self.start(&["--join", &invite]),
        }
    }

    /// Agrees on the consent page.
    fn add(&self, project: usize) {
        let invite = self.invite(project);
        let adding = Process::start(&["worker", "add", "--no-open", &invite, "--data", &self.data]);
        let page = Address::parse(&adding.wait_for(|line| line.starts_with("http://")));
        assert_eq!(page.post("action", r#"{"action":"load"}"#).json()["name"], NAMES[project]);
        page.post("action", r#"{"action":"agree"}"#);
        // The command exits without a response to this, or else after a timeout.
        let close = format!(
            "POST /{}/action HTTP/1.1\r\nHost: {}\r\n\
             Content-Length: 18\r\n\r\n{{\"action\":\"close\"}}",
            page.token, page.authority
        );
        let mut browser = TcpStream::connect(&page.authority).unwrap();
        browser.write_all(close.as_bytes()).unwrap();
        assert_eq!(adding.end(), Some(0));
    }

    fn status(&self) -> Value {
        serde_json::from_str(&stdout(&self.run(&["status", "--json"]))).unwrap_or_default()
    }

    /// The worker's entry for a project; null if it has none.
    fn project(&self, project: usize) -> Value {
        let projects = self.status()["projects"].as_array().cloned().unwrap_or_default();
        projects.into_iter().find(|it| it["name"] == self.address(project)).unwrap_or_default()
    }

    fn is_connected(&self, project: usize) -> bool {
        self.grids[project].hosts().as_array().unwrap().iter().any(|it| it["connected"] == true)
    }

    fn wait_until(&self, condition: impl Fn() -> bool) {
        self.grids[0].wait_until(|_| condition());
    }

    /// The number of units that a project has got results for.
    fn results(&self, project: usize) -> u64 {
        let hosts = self.grids[project].hosts();
        hosts.as_array().unwrap().iter().map(|host| host["valid"].as_u64().unwrap()).sum()
    }

    fn submit(&self, project: usize, exponent: u32, units: usize) -> JobNumber {
        self.grids[project].submit_text(&mersenne_sweep("search", &vec![exponent; units]))
    }
}

#[test]
fn leaving_and_erasing_spare_other_files_in_the_data_folder() {
    let mut volunteer = Volunteer::new(2);
    let root = volunteer.grids[0].path("volunteer");
    let names =
        ["programs/a", "program-ids/a", "modules/a", "blobs/a", "projects/a", "projects.json"];
    for path in names.map(|name| root.join(name)) {
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, "mine").unwrap();
    }
    for project in 0..2 {
        volunteer.join(project);
        volunteer.grids[project].finish(volunteer.submit(project, 127, 1));
        volunteer.wait_until(|| volunteer.project(project)["title"] == NAMES[project]);
    }
    assert_eq!(volunteer.ok(&["site"]).lines().count(), 2);
    assert_eq!(volunteer.ok(&["site", "--project", "stars"]).lines().count(), 1);
    volunteer.ok(&["leave", "--project", "primes"]);
    assert_eq!(volunteer.ok(&["site"]).lines().count(), 1);
    volunteer.ok(&["erase", "--yes", "--project", "primes"]);
    volunteer.ok(&["erase", "--yes"]);
    for name in names {
        assert_eq!(fs::read_to_string(root.join(name)).unwrap(), "mine", "{name}");
    }
}

/// What the volunteer has asked for in one project.
#[derive(Clone, Debug, Default)]
struct Model {
    is_joined: bool,
    /// Whether consent was withdrawn, which `--yes` does not override.
    was_left: bool,
    is_paused: bool,
    share: Option<u64>,
    /// The host's key, which only erasing changes.
    key: Option<Value>,
    /// The project's results when the machine stopped computing for it.
    results_at_stop: Option<u64>,
}

fn step(volunteer: &mut Volunteer, models: &mut [Model], random: &mut Random) -> &'static str {
    let project = random.index(models.len());
    let (model, name) = (&mut models[project], volunteer.address(project));
    let command = |args: &[&str]| drop(volunteer.ok(&[args, &["--project", &name]].concat()));
    match (random.below(8), model.is_joined) {
        (0, _) if volunteer.worker.is_some() => {
            let worker = volunteer.worker.take().unwrap();
            if random.below(2) == 0 {
                worker.kill()
            } else {
                assert_eq!(worker.terminate(), Some(0))
            }
            "restart"
        }
        (1..5, false) if !model.was_left => {
            volunteer.join(project);
            model.is_joined = true;
            "join"
        }
        (_, false) => {
            volunteer.add(project);
            (model.is_joined, model.is_paused) = (true, false);
            "add"
        }
        (0..3, true) => {
            command(&[if model.is_paused { "resume" } else { "pause" }]);
            model.is_paused = !model.is_paused;
            "pause or resume"
        }
        (3..5, true) => {
            let share = 1 + random.below(3);
            command(&["share", &share.to_string()]);
            model.share = Some(share);
            "share"
        }
        (5..7, true) => {
            command(&["leave"]);
            (model.is_joined, model.was_left) = (false, true);
            "leave"
        }
        (_, true) => {
            command(&["erase", "--yes"]);
            *model = Model {
                was_left: true,
                results_at_stop: model.results_at_stop,
                ..Model::default()
            };
            "erase"
        }
    }
}

fn check(volunteer: &Volunteer, project: usize, model: &mut Model) {
    let is_active = model.is_joined && !model.is_paused;
    let state = model.is_joined.then_some(if is_active { "active" } else { "paused" });
    volunteer.wait_until(|| volunteer.project(project)["state"].as_str() == state);
    volunteer.wait_until(|| volunteer.is_connected(project) == is_active);
    if model.is_joined {
        assert_eq!(volunteer.project(project)["share"], model.share.unwrap_or(1));
    }
    let results = volunteer.results(project);
    if !is_active {
        assert_eq!(*model.results_at_stop.get_or_insert(results), results, "it went on computing");
        return;
    }
    model.results_at_stop = None;
    volunteer.wait_until(|| volunteer.results(project) > results);
    let export = volunteer.ok(&["export", "--here-only", "--project", &volunteer.address(project)]);
    let key = serde_json::from_str::<Value>(&export).unwrap()["hosts"][0]["key"].clone();
    assert!(key.is_string() && *model.key.get_or_insert_with(|| key.clone()) == key, "{export}");
}

#[test]
#[expect(clippy::print_stdout, reason = "a failure shows the steps that led to it")]
fn worker_follows_random_commands_for_three_projects() {
    let is_full = std::env::var_os("MANYHANDS_TEST_FULL").is_some();
    let (seeds, steps) = if is_full { (1..9, 60) } else { (1..2, 20) };
    for seed in seeds {
        let (mut volunteer, mut random) = (Volunteer::new(3), Random(seed));
        let mut models = vec![Model::default(); 3];
        (0..3).for_each(|project| _ = volunteer.submit(project, 4_423, 20_000));
        for number in 0..steps {
            let action = step(&mut volunteer, &mut models, &mut random);
            println!("seed {seed}, step {number}: {action}, then {models:?}");
            if models.iter().all(|model| !model.is_joined) {
                assert!(volunteer.worker.take().is_none_or(|worker| worker.end() == Some(0)));
            } else if volunteer.worker.is_none() {
                volunteer.start(&[]);
            }
            models.iter_mut().enumerate().for_each(|(it, model)| check(&volunteer, it, model));
            let keys: Vec<_> = models.iter().filter_map(|model| model.key.as_ref()).collect();
            assert!(keys.iter().enumerate().all(|(at, key)| !keys[..at].contains(key)), "{keys:?}");
        }
    }
}

#[test]
fn leaving_frees_a_projects_files_and_spares_the_other() {
    let mut volunteer = Volunteer::new(2);
    volunteer.join(0);
    let grid = &volunteer.grids[0];
    grid.finish(grid.submit(&grid.large_results(1, 1)));
    let files = |folder: &str| {
        manyhands_test_support::grid::files(format!("{}/{folder}", volunteer.data).as_ref())
    };
    let first = files("modules");
    volunteer.ok(&["--yes", "--join", &volunteer.invite(1)]);
    volunteer.grids[1].finish(volunteer.submit(1, 521, 1));
    let both = files("modules");
    assert_fails(&volunteer.run(&["leave", "--project", "moon"]), 2, "no project is called `moon`");

    volunteer.wait_until(|| volunteer.project(0)["title"] == "primes");
    volunteer.ok(&["leave", "--project", "Primes"]);
    assert!(!grid.path("volunteer/blobs").exists() && grid.path("volunteer/key").exists());
    let second: Vec<_> = both.into_keys().filter(|name| !first.contains_key(name)).collect();
    assert!(!first.is_empty() && !second.is_empty());
    assert_eq!(files("modules").into_keys().collect::<Vec<_>>(), second);
    assert!(volunteer.is_connected(1) && !volunteer.is_connected(0));
    assert!(volunteer.ok(&["projects"]).starts_with("primes: left"));
}

#[test]
fn long_unit_yields_to_another_project_and_then_continues() {
    let mut volunteer = Volunteer::new(2);
    // This takes hours.
    volunteer.submit(0, 756_839, 1);
    volunteer.join(0);
    let progress = || volunteer.status()["slots"][0]["work"]["cpu_ms"].as_u64().unwrap_or(0);
    volunteer.wait_until(|| progress() > 0);
    volunteer.ok(&["--yes", "--join", &volunteer.invite(1)]);
    volunteer.grids[1].finish(volunteer.submit(1, 521, 2));
    let before = volunteer.project(0)["computed_ms"].as_u64().unwrap();
    volunteer.wait_until(|| progress() > before);
    assert_eq!(volunteer.status()["slots"][0]["work"]["replica"], "1/0.0");
}

#[test]
fn ended_project_is_not_asked_again_until_its_volunteer_says_so() {
    let mut volunteer = Volunteer::new(2);
    volunteer.join(0);
    volunteer.wait_until(|| volunteer.is_connected(0));
    volunteer.join(1);
    volunteer.grids[1].set("ended = 'Thank you all!'\n");
    volunteer.grids[1].crash_coordinator();
    let has_ended = |it: &Volunteer| {
        stdout(&it.run(&["status"])).contains("the project has ended: Thank you all!")
    };
    volunteer.wait_until(|| has_ended(&volunteer) && !volunteer.is_connected(1));

    assert_eq!(volunteer.worker.take().unwrap().terminate(), Some(0));
    let settings = volunteer.grids[1].path("coordinator.toml");
    fs::write(&settings, fs::read_to_string(&settings).unwrap().replace("ended =", "#")).unwrap();
    volunteer.grids[1].crash_coordinator();
    volunteer.start(&[]);
    volunteer.grids[0].finish(volunteer.submit(0, 521, 1));
    assert!(has_ended(&volunteer) && !volunteer.is_connected(1));
    volunteer.ok(&["resume", "--project", &volunteer.address(1)]);
    volunteer.grids[1].finish(volunteer.submit(1, 521, 1));
}
