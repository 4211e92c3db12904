//! A volunteer exports and erases their personal data, locally and at the coordinator.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;
use std::process::Output;

use serde_json::Value;

use crate::consent::{Prompted, answer};
use crate::grid::{Grid, JobNumber, files, graphs_job};
use crate::process::{run, stderr, stdout};

const NICKNAME: &str = "countess";
const VOLUNTEER: &str = "lovelace";

/// Starts a grid in which the volunteer's worker and another one have finished a job.
fn grid_with_finished_job() -> (Grid, JobNumber) {
    let mut grid = Grid::start();
    grid.add_worker(NICKNAME, VOLUNTEER, "");
    grid.add_worker("grace", "grace", "");
    let job = grid.submit(&graphs_job());
    grid.finish(job);
    (grid, job)
}

/// Runs commands as the volunteer, who has only the worker's data folder.
struct Volunteer {
    profile: PathBuf,
    data: String,
}

impl Volunteer {
    fn new(grid: &Grid) -> Self {
        Self { profile: grid.path("volunteer"), data: grid.text(NICKNAME) }
    }

    fn command(&self, args: &[&str]) -> Output {
        run(&self.profile, &[&["worker"], args, &["--data", &self.data]].concat())
    }

    fn export(&self, args: &[&str]) -> Value {
        let output = self.command(&[&["export"], args].concat());
        assert!(output.status.success(), "{}", stderr(&output));
        serde_json::from_str(&stdout(&output)).unwrap()
    }
}

/// Whether any file of the coordinator contains `text`.
fn is_stored(grid: &Grid, text: &str) -> bool {
    let files = files(&grid.path("coordinator"));
    files.values().any(|bytes| bytes.windows(text.len()).any(|it| it == text.as_bytes()))
}

fn host<'a>(hosts: &'a Value, id: &Value) -> &'a Value {
    hosts.as_array().unwrap().iter().find(|host| host["id"] == *id).unwrap()
}

#[test]
fn personal_data_is_exported_and_erased_on_both_sides() {
    let (mut grid, job) = grid_with_finished_job();
    let volunteer = Volunteer::new(&grid);
    // The worker runs until it is erased.
    let export = volunteer.export(&[]);
    let (id, remote) = (&export["hosts"][0]["host"], &export["hosts"][0]["at_coordinator"]);
    assert_eq!(export["consent"][0]["how"], "--yes");
    assert_eq!((&remote["id"], &remote["nickname"]), (id, &NICKNAME.into()));
    assert_eq!(
        (&remote["volunteer_name"], &remote["isa"]),
        (&VOLUNTEER.into(), &std::env::consts::ARCH.into())
    );
    assert!(
        remote["valid"].as_u64() > Some(0) && remote["credit_micro"].as_u64() > Some(0),
        "{remote}"
    );
    assert_eq!(export["hosts"][0]["not_at_coordinator"], Value::Null);
    assert!(is_stored(&grid, NICKNAME) && is_stored(&grid, VOLUNTEER));
    let paid = grid.paid(job);

    let output = volunteer.command(&["erase"]);
    assert_eq!(output.status.code(), Some(2), "there is no terminal");
    assert!(fs::exists(&volunteer.data).unwrap() && is_stored(&grid, NICKNAME), "nothing happened");
    assert_eq!(grid.status(NICKNAME)["coordinator"]["is_connected"], true);
    let output = volunteer.command(&["erase", "--yes"]);
    assert_eq!(grid.wait_for_worker_exit(NICKNAME), Some(0));
    let printed = stdout(&output);
    assert!(output.status.success(), "{}", stderr(&output));
    let expected = format!("the coordinator has anonymised host {id}\nerased {}\n", volunteer.data);
    assert_eq!(printed, expected);
    assert!(stderr(&output).contains("retains, without a name"), "{}", stderr(&output));
    assert!(!fs::exists(&volunteer.data).unwrap());
    assert_eq!(volunteer.command(&["export"]).status.code(), Some(2), "there is nothing left");

    let hosts = grid.hosts();
    let anonymised = host(&hosts, id);
    assert_eq!((&anonymised["nickname"], &anonymised["slots"]), (&"forgotten".into(), &0.into()));
    assert!(anonymised["forgotten_at_ms"].as_u64() > Some(0), "{anonymised}");
    assert_eq!(anonymised["credit_micro"], remote["credit_micro"]);
    let table = grid.ok(&["hosts", "--data", &grid.text("coordinator")]);
    assert!(table.contains("forgotten") && table.contains("grace"), "{table}");
    assert!(!is_stored(&grid, NICKNAME) && !is_stored(&grid, VOLUNTEER));
    assert!(is_stored(&grid, "grace"), "other hosts keep their data");

    // The host's results and credit remain.
    assert_eq!(grid.paid(job), paid);
    let receipt = grid.receipt(job);
    assert_eq!((&receipt["volunteers"], &receipt["units"]["done"]), (&2.into(), &10.into()));
    assert!(!receipt.to_string().contains(NICKNAME), "{receipt}");
}

#[test]
fn local_data_is_erased_even_if_the_coordinator_is_unreachable() {
    let mut grid = Grid::start();
    grid.add_worker(NICKNAME, VOLUNTEER, "lan = false");
    let volunteer = Volunteer::new(&grid);
    grid.stop_worker(NICKNAME);
    let export = volunteer.export(&["--here-only"]);
    assert_eq!(export["hosts"][0]["at_coordinator"], Value::Null);
    assert_eq!(export["hosts"][0]["not_at_coordinator"], "not requested, as --here-only is set");
    grid.stop_coordinator();

    let export = volunteer.export(&[]);
    assert_eq!(
        (&export["hosts"][0]["host"], &export["hosts"][0]["at_coordinator"]),
        (&1.into(), &Value::Null)
    );
    assert!(
        export["hosts"][0]["not_at_coordinator"].as_str().unwrap().contains("cannot reach"),
        "{export}"
    );
    let output = volunteer.command(&["erase", "--yes"]);
    let printed = stderr(&output);
    assert!(output.status.success(), "{printed}");
    assert!(printed.contains("erase your data at the coordinator: cannot reach"), "{printed}");
    assert!(printed.contains("--join"), "{printed}");
    assert!(printed.contains("retains this host's") && printed.contains("nickname"), "{printed}");
    assert_eq!(stdout(&output), format!("erased {}\n", volunteer.data));
    assert!(!fs::exists(&volunteer.data).unwrap());
}

/// The key is needed to request erasure later, so deleting it needs a second confirmation.
#[test]
fn erase_confirms_again_if_the_coordinator_is_unreachable() {
    let mut grid = Grid::start();
    grid.add_worker(NICKNAME, VOLUNTEER, "");
    grid.stop_worker(NICKNAME);
    grid.stop_coordinator();
    let data = grid.text(NICKNAME);
    let erase = ["worker", "erase", "--data", &data];
    let Prompted { process, screen, _terminal } = answer(&erase, "y\nn\n");
    assert!(screen.contains("key") && screen.contains("retains, without a name"), "{screen}");
    assert_eq!(process.end(), Some(1));
    assert!(fs::exists(grid.path(NICKNAME).join("key")).unwrap(), "nothing was erased");
    let Prompted { process, _terminal, .. } = answer(&erase, "y\ny\n");
    assert_eq!(process.end(), Some(0));
    assert!(!fs::exists(&data).unwrap());
}

/// A copy of the data folder is the same erased host, so its worker gets no work.
#[test]
fn copied_key_cannot_revive_an_erased_host() {
    let mut grid = Grid::start();
    grid.add_worker(NICKNAME, VOLUNTEER, "");
    grid.stop_worker(NICKNAME);
    let volunteer = Volunteer::new(&grid);
    let folder = grid.path(NICKNAME);
    let copy = ["key", "consent.jsonl", "spool.db"].map(|name| (name, fs::read(folder.join(name))));
    assert!(volunteer.command(&["erase", "--yes"]).status.success());
    fs::create_dir(&folder).unwrap();
    for (name, bytes) in copy {
        fs::write(folder.join(name), bytes.unwrap()).unwrap();
    }
    // The worker refuses a key that other users can read.
    fs::set_permissions(folder.join("key"), fs::Permissions::from_mode(0o600)).unwrap();
    let worker = grid.restart_worker(NICKNAME);
    let printed = worker.wait_for(|line| line.contains("was erased"));
    assert!(printed.starts_with("no work for now"), "{printed}");
    assert!(!is_stored(&grid, NICKNAME) && !is_stored(&grid, VOLUNTEER));
}
