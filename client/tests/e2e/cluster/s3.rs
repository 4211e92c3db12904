//! One coordinator with SQLite, whose blobs are in a bucket.

use std::collections::BTreeSet;
use std::fs;
use std::io::{self, Read as _, Write as _};
use std::net::{Shutdown, TcpStream};
use std::sync::{Arc, Mutex};

use manyhands_test_support::servers::new_bucket;

use super::relay::{endpoint, pass, relay, s3_server};
use crate::grid::{Grid, JobNumber};
use crate::random::Random;

/// More than one page of S3's listing.
const OBJECTS: u32 = 1_100;

/// The first lines of all requests.
type Requests = Arc<Mutex<Vec<String>>>;

/// A grid that reaches S3 through a relay, which fails one request in `fails_every`.
fn start(settings: &str, fails_every: usize) -> (Grid, Requests) {
    let (requests, damaged) = (Requests::default(), Mutex::new(BTreeSet::new()));
    let log = Arc::clone(&requests);
    let port = relay(s3_server(), move |mut client, mut server| {
        let Some(head) = read_head(client) else { return };
        let line = head.lines().next().unwrap().to_owned();
        let number = {
            let mut log = log.lock().unwrap();
            log.push(line.clone());
            log.len()
        };
        let fault = number.is_multiple_of(fails_every).then_some(number / fails_every % 4);
        if fault == Some(0) {
            drop(client.write_all(
                b"HTTP/1.1 503 Slow Down\r\ncontent-length: 0\r\nconnection: close\r\n\r\n",
            ));
            drop(client.shutdown(Shutdown::Write));
            return drop(io::copy(&mut client, &mut io::sink()));
        }
        let is_blob = line.starts_with("GET") && line.contains("/blobs/");
        // Corrupts each object only once, because two bad reads would count as real damage.
        let mut damages = fault == Some(1) && is_blob && damaged.lock().unwrap().insert(line);
        if fault == Some(1) && !damages {
            return;
        }
        // One request for each connection, so that each is counted.
        drop(
            server.write_all(head.replace("\r\n\r\n", "\r\nconnection: close\r\n\r\n").as_bytes()),
        );
        pass(client, server, |response| {
            if damages && response.len() > 2_000 {
                (response[1_999], damages) = (!response[1_999], false);
            }
            // The server executes the request, but its response is lost.
            !matches!(fault, Some(2 | 3))
        });
    });
    let mut grid = Grid::stopped(&format!("[blobs]\nbucket = '{}'\n{settings}", new_bucket()));
    grid.set_environment("coordinator", endpoint(port));
    grid.start_coordinator();
    grid.join_as_scientist();
    grid.add_worker("ada", "ada", "");
    (grid, requests)
}

pub(super) fn read_head(mut client: &TcpStream) -> Option<String> {
    let (mut head, mut byte) = (Vec::new(), [0]);
    while !head.ends_with(b"\r\n\r\n") {
        client.read_exact(&mut byte).ok()?;
        head.extend(byte);
    }
    String::from_utf8(head).ok()
}

fn count(requests: &Requests, method: &str, part: &str) -> usize {
    requests.lock().unwrap().iter().filter(|it| it.starts_with(method) && it.contains(part)).count()
}

#[test]
#[ignore = "needs servers: run deploy/cluster/check.sh"]
fn failing_bucket_fails_no_unit_and_only_garbage_is_collected() {
    let (mut grid, requests) = start("sweep = '1 s'\ngrace = '1 min'\nscrub = '10 s'", 5);
    let data = grid.text("coordinator");
    let garbage = grid.submit(&grid.dice(3, ""));
    grid.finish(garbage);
    grid.ok(&["delete", &garbage.0.to_string(), "--yes"]);
    let job = grid.submit(&grid.dice(OBJECTS, ""));
    grid.wait_until_ended(job, (OBJECTS / 2).into());
    let results = grid.finish(job);
    assert_eq!(results.values().filter(|it| it.len() == 20_008).count(), OBJECTS as usize);
    assert_eq!(grid.receipt(job)["replicas"]["valid"], OBJECTS);

    // The outputs, the manifest and the program stay.
    let intact = format!("{} blobs", OBJECTS + 2);
    let scrub = ["coordinator", "scrub", "--data", &data];
    grid.wait_until(|grid| grid.ok(&scrub).contains(&intact));
    grid.wait_until(|_| count(&requests, "GET", "continuation-token") > 0);

    // Without its cache and its catalogue, everything comes from the bucket.
    grid.stop_coordinator();
    for name in ["blobs.db", "blobs.db-wal", "blobs.db-shm"] {
        manyhands_os::disk::remove_file(&grid.path("coordinator").join(name)).unwrap();
    }
    fs::remove_dir_all(grid.path(&format!("results-{}", job.0))).unwrap();
    grid.start_coordinator();
    assert!(grid.fetch(job) == results);
    assert!(count(&requests, "GET", "/blobs/") > OBJECTS as usize);

    // A backup needs no bucket.
    grid.ok(&["coordinator", "backup", &grid.text("backup"), "--data", &data]);
    grid.ok(&["coordinator", "restore", &grid.text("backup"), "--data", &grid.text("restored")]);
    assert!(grid.ok(&["coordinator", "scrub", "--data", &grid.text("restored")]).contains(&intact));
}

#[test]
#[ignore = "needs servers: run deploy/cluster/check.sh"]
fn large_files_bypass_the_coordinator() {
    let (grid, requests) = start("presign = true", usize::MAX);
    let mut random = Random(1);
    let input: Vec<u8> = (0..17 << 17).flat_map(|_| random.below(u64::MAX).to_le_bytes()).collect();
    fs::write(grid.path("input"), &input).unwrap();
    fs::write(grid.path("copy.wasm"), wat::parse_str(include_str!("../copy.wat")).unwrap())
        .unwrap();
    // Encrypted, so that the output is another blob than the input.
    let job: JobNumber = grid.submit_text(
        "name = 'large'\nmodule = 'copy.wasm'\nmemory = '2 MiB'\nquorum.size = 1\nprivate = true\n\
         stdin.file = 'input'",
    );
    assert!(grid.finish(job).values().any(|output| *output == input));
    let presigned = ["PUT", "GET"].map(|method| count(&requests, method, "X-Amz-Signature"));
    assert_eq!(presigned, [1, 1]);
    assert_eq!(count(&requests, "PUT", "partNumber"), 2, "only the worker's output went in parts");
}

#[test]
#[ignore = "needs servers: run deploy/cluster/check.sh"]
fn migration_rebuilds_a_lost_catalogue() {
    let (mut grid, _) = start("", usize::MAX);
    let job = grid.submit(&grid.dice(3, ""));
    grid.finish(job);
    grid.stop_coordinator();
    for name in ["blobs.db", "blobs.db-wal", "blobs.db-shm"] {
        manyhands_os::disk::remove_file(&grid.path("coordinator").join(name)).unwrap();
    }
    let (data, copy) = (grid.text("coordinator"), grid.text("copy"));
    let printed = grid.ok(&["coordinator", "migrate", "--data", &data, "--to", &copy]);
    // Three outputs, the manifest and the program.
    assert!(printed.contains(" 5 blobs"), "{printed}");
    let printed = grid.ok(&["coordinator", "scrub", "--data", &copy]);
    assert!(printed.contains("5 blobs"), "{printed}");
}
