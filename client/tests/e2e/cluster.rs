//! Grids on PostgreSQL and S3. `deploy/cluster/check.sh` provides the servers and runs these.

mod chaos;
mod copies;
mod failover;
mod hosts;
mod nodes;
mod outages;
mod relay;
mod s3;

use std::fs;

use manyhands_test_support::servers::{new_bucket, new_database, psql, variable};

use self::nodes::{Cluster, NODES, PUBLIC_CLIENT, PUBLIC_FRONT};
use crate::grid::{Grid, JobNumber};
use crate::{confidential, inspection, notices};

const PRIVATE_TEXT: &str = "born 1815-12-10 in London\n";

/// The settings for a new database and a new bucket.
fn new_storage() -> String {
    format!("database = '{}'\nblobs.bucket = '{}'", new_database(), new_bucket())
}

/// Submits a workflow that copies a private input through six generations, as blobs.
/// The name is also an argument, so that no job reuses the results of another.
fn submit_copies(grid: &Grid, name: &str) -> JobNumber {
    let module = wat::parse_str(include_str!("copy.wat")).unwrap();
    fs::write(grid.path("copy.wasm"), module).unwrap();
    fs::write(grid.path("person.txt"), PRIVATE_TEXT.repeat(4_000)).unwrap();
    grid.submit_text(&format!(
        "name = '{name}'\nmodule = 'copy.wasm'\nmemory = '2 MiB'\nprivate = true\nquorum.size = 2\n\
         args = ['{name}']\nstdin = {{ previous = 'step', first.file = 'person.txt' }}\n\
         axis = [{{ name = 'step', range = {{ start = 1, end = 6 }} }}]"
    ))
}

#[test]
#[ignore = "needs servers: run deploy/cluster/check.sh"]
fn jobs_finish_through_a_rolling_restart() {
    let mut cluster =
        Cluster::start(&new_database(), "info,tokio_postgres=trace,object_store=trace");
    cluster.grid.add_worker("ada", "ada", "");
    cluster.grid.add_worker("grace", "grace", "");
    let mut jobs = Vec::new();
    for node in 0..NODES {
        jobs.push(submit_copies(&cluster.grid, &format!("round {node}")));
        cluster.grid.wait_until_ended(jobs[node], 1);
        cluster.terminate(node);
        cluster.start_node(node);
    }
    for job in &jobs {
        let outputs = cluster.grid.finish(*job);
        let copies = outputs.values().filter(|it| **it == PRIVATE_TEXT.repeat(4_000).as_bytes());
        assert_eq!((copies.count(), cluster.grid.paid(*job)), (6, 12));
    }
    assert!(cluster.leader().epoch > 1);
    assert_eq!(psql(&cluster.database, "select count(*) from secret"), NODES.to_string());

    // A host is recorded with the client address that the load balancer passes on.
    let invite = cluster.grid.invite(&["--role", "worker"]).replace("127.0.0.1", PUBLIC_FRONT);
    cluster.grid.start_worker("mary", &invite, "").wait_for(|line| line.starts_with("connected"));
    cluster.grid.stop_worker("mary");
    let blocks = psql(&cluster.database, "select encode(block, 'hex') from host");
    assert_eq!(blocks, data_encoding::HEXLOWER.encode(&PUBLIC_CLIENT.octets()[..3]));

    // A pause and a running `watch` survive the restart of every coordinator.
    let data = cluster.grid.text("coordinator");
    cluster.grid.ok(&["coordinator", "pause", "--data", &data]);
    let job = submit_copies(&cluster.grid, "after the pause");
    let watcher = cluster.grid.watch(job);
    watcher.wait_for(|_| true);
    for node in 0..NODES {
        cluster.terminate(node);
        cluster.start_node(node);
    }
    assert!(cluster.grid.ok(&["jobs", &job.0.to_string()]).contains("paused"));
    cluster.grid.ok(&["coordinator", "resume", "--data", &data]);
    watcher.wait_for(|line| line.contains("is finished"));

    let server = variable("MANYHANDS_TEST_POSTGRES");
    let password = server.split([':', '@']).nth(2).unwrap();
    for secret in [password, &variable("AWS_SECRET_ACCESS_KEY"), &variable("AWS_ACCESS_KEY_ID")] {
        assert!(cluster.logs().len() > 10_000 && !cluster.logs().contains(secret));
    }
}

#[test]
#[ignore = "needs servers: run deploy/cluster/check.sh"]
fn confidential_workflow_shows_nothing_to_outsiders() {
    confidential::run_workflow_and_search_for_marker(&new_storage());
}

#[test]
#[ignore = "needs servers: run deploy/cluster/check.sh"]
fn records_and_logs_survive_a_crash() {
    inspection::records_and_logs_survive_a_crash(&new_storage());
}

#[test]
#[ignore = "needs servers: run deploy/cluster/check.sh"]
fn notices_are_retried_after_a_crash() {
    notices::notices_are_retried_after_a_crash(&new_storage());
}

#[test]
#[ignore = "needs servers: run deploy/cluster/check.sh"]
fn start_with_different_storage_is_refused_and_changes_nothing() {
    let (database, bucket) = (new_database(), new_bucket());
    let mut grid = Grid::start();
    let job = grid.submit(&grid.dice(1, ""));
    let (data, other) = (grid.text("coordinator"), grid.text("other"));
    let refused = |grid: &Grid, data: &str, storage: &[&str], message: &str| {
        let args = [&["coordinator", "--listen", "127.0.0.1:0", "--data", data], storage].concat();
        let printed = grid.fails(1, &args);
        assert!(printed.contains(message), "{printed}");
    };
    let migrate = ["coordinator", "migrate", "--data", &data, "--database", &database];
    assert!(grid.fails(1, &migrate).contains("another coordinator uses"));
    grid.terminate_coordinator();
    refused(&grid, &data, &["--database", &database], "coordinator migrate");
    refused(&grid, &data, &["--blobs", &bucket], "coordinator migrate");

    // Simulates a kill just before the migration's commit, and then one just after it.
    let interrupt = |grid: &Grid| {
        let placement = r#"{ "database": "postgres://db/grid", "is_migrating": true }"#;
        fs::write(grid.path("coordinator/storage.json"), placement).unwrap();
        refused(grid, &data, &[], "interrupted");
    };
    interrupt(&grid);
    grid.ok(&migrate);
    interrupt(&grid);
    assert!(grid.fails(2, &migrate).contains("nothing to move"));
    refused(&grid, &data, &[], "--database");
    refused(&grid, &data, &["--database", &new_database()], "has no grid");
    refused(&grid, &other, &["--database", &database], "coordinator.key");
    fs::copy(grid.path("coordinator/coordinator.key"), grid.path("other/coordinator.key")).unwrap();
    refused(&grid, &other, &["--database", &database], "before adding another");
    let backup = ["coordinator", "backup", &grid.text("backup"), "--data", &data];
    assert!(grid.fails(2, &backup).contains("--database"));
    grid.ok(&[&backup[..], &["--database", &database]].concat());

    grid.ok(&[&migrate[..], &["--blobs", &bucket]].concat());
    refused(&grid, &grid.text("new"), &["--blobs", &bucket], "belongs to another grid");
    assert!(grid.fails(2, &[&migrate[..], &["--to", &other]].concat()).contains("is not empty"));
    grid.set(&format!("database = {database:?}\n"));
    grid.start_coordinator();
    let copy = [
        "coordinator",
        "migrate",
        "--data",
        &other,
        "--database",
        &database,
        "--to",
        &grid.text("copy"),
    ];
    grid.add_worker("ada", "ada", "");
    assert!(grid.fails(1, &copy).contains("is running"));
    assert_eq!(grid.finish(job).values().filter(|it| it.len() == 20_008).count(), 1);
}
