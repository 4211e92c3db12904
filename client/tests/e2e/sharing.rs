//! Workers share large inputs with each other, so the coordinator sends each about once.

use std::fs;
use std::path::Path;

use manyhands_proto::identity::Identity;
use serde_json::Value;

use crate::grid::{Grid, JobNumber};
use crate::malicious_peer::MaliciousPeer;
use crate::process::{run, stderr, stdout};

const MIB: u64 = 1 << 20;
const INPUT_BYTES: u64 = 4 * MIB;

/// Allowed overhead per download: the job's manifest and module, and the pieces' hashes.
const OVERHEAD_BYTES: u64 = 256 << 10;

const UNITS: usize = 2;
const WORKERS: [&str; 3] = ["ada", "grace", "emmy"];

/// Reads all of its input, and prints a sum of it.
pub(crate) const MODULE: &str = include_str!("sum.wat");

fn input() -> Vec<u8> {
    let mut state = 1_u32;
    let mut byte = || {
        state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        state.to_be_bytes()[0]
    };
    (0..INPUT_BYTES).map(|_| byte()).collect()
}

pub(crate) fn sum(bytes: &[u8]) -> u64 {
    bytes.iter().fold(0, |sum: u64, byte| sum.wrapping_mul(31).wrapping_add((*byte).into()))
}

/// Submits a job whose units all read the same input, with a quorum of `replicas`.
fn submit(grid: &Grid, replicas: usize) -> JobNumber {
    fs::write(grid.path("sum.wasm"), wat::parse_str(MODULE).unwrap()).unwrap();
    fs::write(grid.path("input.dat"), input()).unwrap();

    let text = format!(
        "name = \"sum\"\nmodule = \"sum.wasm\"\nmemory = \"2 MiB\"\n\
         stdin = {{ file = \"input.dat\" }}\n[quorum]\nsize = {replicas}\n\
         [[axis]]\nname = \"n\"\nrange = {{ start = 1, end = {UNITS} }}\n"
    );
    grid.submit_text(&text)
}

/// Waits for the job, and checks its results.
fn finish(grid: &Grid, job: JobNumber) {
    let expected = sum(&input()).to_le_bytes();
    let outputs = grid.finish(job);
    let sums: Vec<&Vec<u8>> =
        outputs.iter().filter(|(name, _)| name.ends_with("stdout")).map(|(_, sum)| sum).collect();
    assert_eq!(sums, vec![&expected.to_vec(); UNITS]);
}

/// The output of `manyhands peers` for a worker with one project.
pub(crate) fn peers(grid: &Grid, worker: &str) -> Value {
    grid.json(&["peers", "--data", &grid.text(worker), "--json"])[0].clone()
}

/// The bytes that a worker downloaded from the coordinator, directly or through the swarm.
fn from_coordinator(grid: &Grid, worker: &str) -> u64 {
    let view = peers(grid, worker);
    let entries = view["peers"].as_array().unwrap().iter();
    let pieces = entries.filter(|peer| peer["role"] == "coordinator");
    let pieces: u64 = pieces.filter_map(|peer| peer["received_bytes"].as_u64()).sum();
    pieces + view["whole_bytes"].as_u64().unwrap()
}

/// Whether others can dial a worker.
pub(crate) fn is_reachable(grid: &Grid, worker: &str) -> bool {
    peers(grid, worker)["reached_at"].is_string()
}

#[test]
fn three_workers_download_about_one_copy_from_the_coordinator() {
    let mut grid = Grid::start();
    for name in WORKERS {
        grid.add_worker(name, name, "");
    }
    grid.wait_until(|grid| WORKERS.iter().all(|name| is_reachable(grid, name)));
    let job = submit(&grid, WORKERS.len());
    finish(&grid, job);
    let sent: u64 = WORKERS.iter().map(|name| from_coordinator(&grid, name)).sum();
    assert!(sent >= INPUT_BYTES, "{sent}");
    assert!(sent <= INPUT_BYTES * 3 / 2 + OVERHEAD_BYTES, "{sent}");
    for name in WORKERS {
        assert_eq!(grid.status(name)["sharing"]["mode"], "lan");
        // Peer connections stay open for later blobs.
        grid.wait_until(|grid| grid.status(name)["sharing"]["linked"].as_u64() >= Some(1));
        // The totals are updated once per second.
        grid.wait_until(|grid| {
            let totals = &grid.status(name)["sharing"]["in_all"];
            [&totals["given_bytes"], &totals["taken_bytes"]] == peer_traffic(grid, name).each_ref()
        });
    }
    let received = WORKERS.iter().filter_map(|name| peer_traffic(&grid, name)[1].as_u64());
    assert!(received.sum::<u64>() >= INPUT_BYTES, "most came from each other");
}

/// The bytes sent to and received from other workers, summed over the list of peers.
fn peer_traffic(grid: &Grid, worker: &str) -> [Value; 2] {
    let view = peers(grid, worker);
    let sum = |field: &str| -> u64 {
        let entries = view["peers"].as_array().unwrap().iter();
        entries.filter(|it| it["role"] == "worker").filter_map(|it| it[field].as_u64()).sum()
    };
    [sum("sent_bytes").into(), sum("received_bytes").into()]
}

#[test]
fn without_sharing_each_worker_downloads_a_copy() {
    let mut grid = Grid::start();
    for name in WORKERS {
        grid.add_worker(name, name, "[peers]\nmode = \"off\"\n");
    }
    let job = submit(&grid, WORKERS.len());
    finish(&grid, job);
    for name in WORKERS {
        assert!(from_coordinator(&grid, name) >= INPUT_BYTES, "{name}");
        assert_eq!(peers(&grid, name)["mode"], "off");
        assert_eq!(grid.status(name)["sharing"]["mode"], "off");
    }
}

/// The second worker already knows the first, so it downloads from that peer.
#[test]
fn second_worker_downloads_from_its_lan_peer() {
    let mut grid = Grid::start();
    grid.add_worker("ada", "ada", "");
    grid.wait_until(|grid| is_reachable(grid, "ada"));
    let job = submit(&grid, 1);
    finish(&grid, job);
    add_known_peer(&grid, "grace", "ada");
    grid.add_worker("grace", "grace", "");
    let again = submit(&grid, 2);
    finish(&grid, again);
    let received = from_coordinator(&grid, "grace");
    assert!(received <= OVERHEAD_BYTES, "{received}");
}

/// The worker first tries a known peer, which sends corrupt data. It blocks that peer, and
/// downloads from the coordinator.
#[test]
fn peer_that_sends_corrupt_data_is_blocked() {
    let mut grid = Grid::start();
    let peer_server = MaliciousPeer::start();
    write_known_peer(&grid.path("ada"), &peer_server.key, &peer_server.address);
    grid.add_worker("ada", "ada", "");
    let job = submit(&grid, 1);
    finish(&grid, job);
    let view = peers(&grid, "ada");
    let entries = view["peers"].as_array().unwrap();
    let entry = entries.iter().find(|peer| peer["key"] == peer_server.key.as_str()).unwrap();
    assert_eq!(
        (&entry["is_blamed"], &entry["known_from"]),
        (&true.into(), &"disk".into()),
        "{entry}"
    );
    let table = grid.ok(&["peers", "--data", &grid.text("ada")]);
    assert!(table.contains("blocked: sent corrupt data"), "{table}");
}

#[test]
fn peers_command_reports_that_no_worker_is_running() {
    let dir = tempfile::tempdir().unwrap();
    let output = run(dir.path(), &["peers"]);
    assert_eq!((output.status.code(), stdout(&output)), (Some(1), String::new()));
    assert!(
        stderr(&output).contains("no worker is running in the data folder"),
        "{}",
        stderr(&output)
    );
}

/// Adds the running worker `other` to the known peers of `worker`, which has not started yet.
pub(crate) fn add_known_peer(grid: &Grid, worker: &str, other: &str) {
    let address = peers(grid, other)["reached_at"].as_str().unwrap().to_owned();
    let key = Identity::load_or_create(&grid.path(&format!("{other}/key"))).unwrap();
    write_known_peer(&grid.path(worker), &key.public_key().to_string(), &address);
}

/// Writes a worker's `peers` file with one peer, last connected a minute ago.
fn write_known_peer(folder: &Path, key: &str, address: &str) {
    #[expect(clippy::disallowed_methods, reason = "workers use the system clock")]
    let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap();
    let linked_at = now.as_millis() - 60_000;
    fs::create_dir_all(folder).unwrap();
    fs::write(folder.join("peers"), format!("{key} {address} {linked_at} -\n")).unwrap();
}
