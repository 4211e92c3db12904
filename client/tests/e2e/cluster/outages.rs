//! A grid's behaviour and messages while its database or bucket misbehaves.

use std::io::{Read as _, Write as _};
use std::net::{Shutdown, TcpStream};
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use std::{fs, thread};

use futures_util::future::join_all;
use manyhands_core::base::digest::Digest;
use manyhands_net::link::{self, Endpoint};
use manyhands_proto::identity::Identity;
use manyhands_proto::v1;
use manyhands_proto::v1::blobs_client::BlobsClient;
use manyhands_test_support::job::digest_bytes;
use manyhands_test_support::servers::{new_bucket, new_database, psql};

use super::chaos::servers::Servers;
use super::nodes::Cluster;
use super::relay::{Valve, endpoint, pass, relay, s3_server};
use super::s3::read_head;
use crate::grid::Grid;
use crate::process::{Environment, stderr};

fn start(settings: &str, mut environment: Environment) -> Grid {
    let mut grid = Grid::stopped(settings);
    environment.push(("MANYHANDS_LOG", "warn".into()));
    grid.set_environment("coordinator", environment);
    grid.start_coordinator();
    grid.join_as_scientist();
    grid
}

fn wait_for_log(grid: &Grid, message: &str) {
    grid.wait_until(|grid| {
        fs::read_to_string(grid.path("coordinator.log")).unwrap().contains(message)
    });
}

#[test]
#[ignore = "needs servers: run deploy/cluster/check.sh"]
fn uploads_to_a_silent_bucket_do_not_cost_the_lease() {
    let bucket = Valve::new(s3_server());
    let cluster = Cluster::start_with(&new_database(), endpoint(bucket.port), "");
    let leader = cluster.leader();
    let operator = Identity::load(&cluster.grid.path("coordinator/coordinator.key")).unwrap();
    let address = format!("127.0.0.1:{}", cluster.ports[leader.node]).parse().unwrap();
    let leader_endpoint = Endpoint::Pinned { address, key: operator.public_key() };
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let channels =
        runtime.block_on(join_all((0..6).map(|_| link::connect(&leader_endpoint, &operator))));
    let put = async |number: u32| {
        let data = number.to_le_bytes().to_vec();
        let head = Some(v1::PutHead {
            offset: None,
            confidential: false,
            digest: digest_bytes(Digest::of(&data)),
            size_bytes: 4,
        });
        let mut blobs = BlobsClient::new(channels[number as usize % 6].as_ref().unwrap().clone());
        blobs.put(tokio_stream::iter([v1::PutChunk { head, data: data.into() }])).await
    };
    bucket.close();
    // More than the runtime has threads for blocking calls.
    let outcomes = runtime.block_on(join_all((0..600).map(put)));
    assert!(outcomes.iter().all(|it| it.as_ref().is_err_and(|it| it.message().contains("bucket"))));
    assert_eq!(cluster.leader().epoch, leader.epoch);
}

#[test]
#[ignore = "needs servers: run deploy/cluster/check.sh"]
fn upload_may_take_longer_than_the_read_timeout() {
    // 2 MB at 50 kB/s take 40 s.
    let throttle = |mut client: &TcpStream, mut server: &TcpStream| {
        thread::scope(|scope| {
            scope.spawn(move || drop(std::io::copy(&mut server, &mut client)));
            let mut piece = [0; 5_000];
            while let Ok(count @ 1..) = client.read(&mut piece) {
                drop(server.write_all(&piece[..count]));
                thread::sleep(Duration::from_millis(count as u64 / 50));
            }
            drop(server.shutdown(Shutdown::Both));
        });
    };
    let mut grid = Grid::start();
    fs::write(grid.path("large"), vec![7; 2_000_000]).unwrap();
    grid.submit(&grid.dice(1, "stdin.file = 'large'"));
    grid.terminate_coordinator();
    let mut migrate = Command::new(env!("CARGO_BIN_EXE_manyhands"));
    migrate.args(["coordinator", "migrate", "--data", &grid.text("coordinator")]);
    migrate.args(["--blobs", &new_bucket()]).envs(endpoint(relay(s3_server(), throttle)));
    let output = migrate.output().unwrap();
    assert!(output.status.success(), "{}", stderr(&output));
}

#[test]
#[ignore = "needs servers: run deploy/cluster/check.sh"]
fn failed_deletion_does_not_stop_the_sweep() {
    let (database, refuses) = (new_database(), Arc::new(AtomicBool::new(true)));
    let stuck = Digest::of(b"stuck").to_string();
    let is_refusing = Arc::clone(&refuses);
    let port = relay(s3_server(), move |mut client, mut server| {
        let Some(head) = read_head(client) else { return };
        if head.starts_with("DELETE") && head.contains(&stuck) && is_refusing.load(Ordering::SeqCst)
        {
            return drop(client.write_all(b"HTTP/1.1 403 Forbidden\r\ncontent-length: 0\r\n\r\n"));
        }
        let head = head.replace("\r\n\r\n", "\r\nconnection: close\r\n\r\n");
        drop(server.write_all(head.as_bytes()));
        pass(client, server, |_| true);
    });
    let blobs = format!("bucket = '{}', sweep = '1 s', grace = '1 min'", new_bucket());
    let mut grid =
        start(&format!("database = {database:?}\nblobs = {{ {blobs} }}"), endpoint(port));
    grid.add_worker("ada", "ada", "");
    fs::write(grid.path("input"), "stuck").unwrap();
    let job = grid.submit(&grid.dice(20, "stdin.file = 'input'"));
    grid.finish(job);
    grid.ok(&["delete", &job.0.to_string(), "--yes"]);
    let objects = || psql(&database, "select count(*) from object");
    wait_for_log(&grid, "cannot delete unused objects");
    grid.wait_until(|_| objects() == "1");
    refuses.store(false, Ordering::SeqCst);
    grid.wait_until(|_| objects() == "0");
}

#[test]
#[ignore = "needs servers: run deploy/cluster/check.sh"]
fn watch_reports_a_database_outage_and_continues() {
    let servers = Servers::start();
    let mut grid = start(&format!("database = {:?}", servers.url_of(0)), Vec::new());
    let watch = grid.watch(grid.submit(&grid.dice(2, "")));
    watch.wait_for(|line| line.contains("0 of 2"));
    servers.stop_server(0);
    watch.wait_for(|line| line.contains("is waiting for its database"));
    servers.start_server(0);
    grid.eventually(&["jobs"]);
    grid.add_worker("ada", "ada", "");
    watch.wait_for(|line| line.contains("is finished"));
}

#[test]
#[ignore = "needs servers: run deploy/cluster/check.sh"]
fn asynchronous_replication_and_lost_commits_are_reported() {
    let servers = Servers::start();
    servers.sql("alter system reset synchronous_standby_names");
    servers.sql("select pg_reload_conf()");
    let url = servers.url();
    let settings =
        format!("database = {url:?}\nblobs = {{ bucket = '{}', sweep = '1 s' }}", new_bucket());
    let mut grid = start(&settings, Vec::new());
    wait_for_log(&grid, "replicates asynchronously");
    let jobs = |server| psql(&servers.url_of(server), "select count(*) from job");
    grid.submit(&grid.dice(1, ""));
    grid.wait_until(|_| jobs(1) == "1");
    servers.stop_server(1);
    grid.submit(&grid.dice(2, ""));
    let watermark = |grid: &Grid| fs::read_to_string(grid.path("coordinator/watermark"));
    grid.wait_until(|grid| watermark(grid).is_ok_and(|it| it.starts_with("[2,")));
    servers.stop_server(0);
    servers.start_server(1);
    servers.promote(1);
    wait_for_log(&grid, "has lost commits in a failover");
    grid.eventually(&["submit", &grid.dice(3, "").display().to_string()]);
    grid.terminate_coordinator();
}

#[test]
#[ignore = "needs servers: run deploy/cluster/check.sh"]
fn client_certificate_is_presented() {
    let servers = Servers::start();
    let [certificate, key] = servers.require_certificate();
    let url = format!("{}?sslmode=verify-ca&sslrootcert={certificate}", servers.url_of(0));
    let refused = Grid::stopped("");
    let args = ["coordinator", "--data", &refused.text("coordinator"), "--database", &url];
    assert!(refused.fails(1, &args).contains("certificate"));
    let url = format!("{url}&sslcert={certificate}&sslkey={key}");
    let grid = start(&format!("database = {url:?}"), Vec::new());
    grid.submit(&grid.dice(1, ""));
}
