//! Measures the memory per idle host, each with its own TLS connection, in a three-node cluster.
//!
//! `deploy/cluster/check.sh cargo bench -p manyhands-coordinator -- connections`
//!
//! Each coordinator is one process, and its hosts are another. Each process needs 18,000 open
//! files, and exits when its standard input closes.

use std::io::{BufRead as _, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};
use std::{env, fs};

use futures_util::{StreamExt as _, stream};
use manyhands_coordinator::{Config, Coordinator};
use manyhands_net::link;
use manyhands_proto::identity::Identity;
use manyhands_proto::invite::Invite;
use manyhands_proto::v1;
use manyhands_proto::v1::admin_client::AdminClient;
use manyhands_proto::v1::work_client::WorkClient;
use manyhands_proto::v1::worker_message::Message;
use manyhands_test_support::messages::enrolment;
use manyhands_test_support::servers::{new_bucket, new_database};

use crate::grid::identity;
use crate::{TIMEOUT, runtime};

const NODES: usize = 3;
const HOSTS_PER_NODE: usize = 16_667;

/// The number of concurrent connection attempts per process.
const CONNECTING: usize = 64;

pub(crate) fn measure() {
    let args: Vec<String> = env::args().skip_while(|it| it != "connections").collect();
    match &args.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        [_, "serve", data, database, bucket] => runtime().block_on(serve(data, database, bucket)),
        [_, "hosts", invite, node] => runtime().block_on(hosts(invite, node.parse().unwrap())),
        _ => compare(),
    }
}

fn compare() {
    let (dir, database, bucket) = (tempfile::tempdir().unwrap(), new_database(), new_bucket());
    let key = |node: usize| dir.path().join(format!("{node}/coordinator.key"));
    let mut nodes: [(Child, String); NODES] = std::array::from_fn(|node| {
        let data = dir.path().join(node.to_string());
        fs::create_dir(&data).unwrap();
        if node > 0 {
            fs::copy(key(0), key(node)).unwrap();
        }
        first_line(spawn(&["serve", data.to_str().unwrap(), &database, &bucket]))
    });
    let memory =
        |nodes: &[(Child, String)]| nodes.iter().map(|it| resident_bytes(&it.0)).sum::<f64>();
    let (before, started_at, total) = (memory(&nodes), Instant::now(), NODES * HOSTS_PER_NODE);
    let hosts: [_; NODES] =
        std::array::from_fn(|it| spawn(&["hosts", &nodes[it].1, &it.to_string()]));
    let hosts = hosts.map(first_line);
    println!(
        "figure hosts_connected_per_s {:.0} per_s",
        total as f64 / started_at.elapsed().as_secs_f64()
    );
    let (runtime, operator) = (runtime(), Identity::load(&key(0)).unwrap());
    runtime.block_on(wait_for_hosts(&nodes[1].1, &operator, total));
    println!("figure idle_connections {total} connections");
    println!(
        "figure bytes_per_idle_connection {:.0} bytes",
        (memory(&nodes) - before) / total as f64
    );

    // Kill the leader, node 0. Its own hosts do not reconnect.
    let killed_at = Instant::now();
    nodes[0].0.kill().unwrap();
    runtime.block_on(wait_for_hosts(&nodes[1].1, &operator, total - HOSTS_PER_NODE));
    println!("figure failover_with_idle_hosts_s {:.1} s", killed_at.elapsed().as_secs_f64());
    for (mut child, _) in nodes.into_iter().chain(hosts) {
        child.wait().unwrap();
    }
}

fn spawn(args: &[&str]) -> Child {
    let mut command = Command::new(env::current_exe().unwrap());
    command.arg("connections").args(args).stdin(Stdio::piped()).stdout(Stdio::piped());
    command.spawn().unwrap()
}

fn first_line(mut child: Child) -> (Child, String) {
    let line = BufReader::new(child.stdout.take().unwrap()).lines().next().unwrap().unwrap();
    (child, line)
}

fn resident_bytes(child: &Child) -> f64 {
    let status = fs::read_to_string(format!("/proc/{}/status", child.id())).unwrap();
    let line = status.lines().find(|it| it.starts_with("VmRSS")).unwrap();
    line.split_whitespace().nth(1).unwrap().parse::<f64>().unwrap() * 1024.0
}

/// Waits until the cluster accepts a command and reports `expected` connected hosts.
async fn wait_for_hosts(invite: &str, operator: &Identity, expected: usize) {
    let invite: Invite = invite.parse().unwrap();
    let mut admin = AdminClient::new(link::connect(invite.endpoint(), operator).await.unwrap());
    let counted = async {
        while admin.pause(v1::PauseRequest { paused: false }).await.is_err()
            || admin.status(v1::StatusRequest {}).await.unwrap().get_ref().hosts_connected
                != u32::try_from(expected).unwrap()
        {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    tokio::time::timeout(TIMEOUT, counted).await.unwrap();
}

async fn end_of_input() {
    tokio::task::spawn_blocking(|| std::io::stdin().lines().count()).await.unwrap();
}

async fn serve(data: &str, database: &str, bucket: &str) {
    let mut config = Config::in_folder(Path::new(data).to_owned());
    (config.listen, config.open_enrolment) = ("127.0.0.1:0".parse().unwrap(), true);
    (config.database, config.blobs.bucket) = (database.parse().ok(), bucket.parse().ok());
    config.limits.hosts_max = HOSTS_PER_NODE.try_into().unwrap();
    let coordinator = Box::pin(Coordinator::start(config)).await.unwrap();
    println!("{}", coordinator.invite());
    tokio::select! {
        served = Box::pin(coordinator.serve(std::future::pending())) => served.unwrap(),
        () = end_of_input() => std::process::exit(0),
    }
}

async fn hosts(invite: &str, node: usize) {
    let invite: Invite = invite.parse().unwrap();
    let connect = async |number: usize| {
        let channel = link::connect(invite.endpoint(), &identity(number)).await.unwrap();
        let mut work = WorkClient::new(channel);
        work.enrol(enrolment(&format!("host {number}"), "")).await.unwrap();
        let want = Message::Want(v1::Want { leases: 2, ..Default::default() });
        let messages = [Message::Hello(v1::Hello::default()), want];
        let messages = stream::iter(messages.map(|it| v1::WorkerMessage { message: Some(it) }));
        let mut receiver =
            work.attach(messages.chain(stream::pending())).await.unwrap().into_inner();
        receiver.message().await.unwrap().unwrap();
        (work, receiver)
    };
    let numbers = stream::iter(node * HOSTS_PER_NODE..(node + 1) * HOSTS_PER_NODE);
    let _connected: Vec<_> = numbers.map(connect).buffer_unordered(CONNECTING).collect().await;
    println!("connected");
    end_of_input().await;
    std::process::exit(0);
}
