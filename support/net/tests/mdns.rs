//! Tests that three workers and a coordinator discover each other by mDNS. Each runs in its own
//! network namespace, connected to one bridge.
//!
//! Network namespaces need root on Linux. Otherwise the test is ignored.

#![expect(clippy::unwrap_used, reason = "a panic fails the test")]

use std::collections::BTreeSet;
use std::env;
use std::io::{BufRead as _, BufReader};
use std::process::{Child, Command, ExitCode, Stdio};
use std::time::{Duration, Instant};

use manyhands_identity::{Identity, PublicKey};
use manyhands_net::mdns::{Announcement, Role, Search};

/// Environment variable that makes a child process act as the host with the given index.
const HOST_INDEX_VAR: &str = "MANYHANDS_TEST_LAN_HOST";

/// One coordinator and three workers.
const HOST_COUNT: u8 = 4;

/// Discovery should take under three seconds. The margin allows for a heavily loaded machine.
const TIMEOUT: Duration = Duration::from_secs(30);

fn key(host: u8) -> PublicKey {
    Identity::from_seed(&[host; 32]).public_key()
}

/// Runs in each child process: announces the host, waits to discover all others, and prints how
/// long that took.
fn run_host(index: u8) {
    let role = if index == 0 { Role::Coordinator } else { Role::Worker };
    let started_at = Instant::now();
    let _announcement = Announcement::new(key(index), role, 7_654).unwrap();
    let mut search = Search::new().unwrap();
    let mut missing: BTreeSet<PublicKey> =
        (0..HOST_COUNT).filter(|i| *i != index).map(key).collect();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(async {
        while !missing.is_empty() {
            let next = tokio::time::timeout(TIMEOUT, search.next()).await;
            let host = next.expect("discovery timed out").expect("the search failed");
            assert_eq!(host.role == Role::Coordinator, host.key == key(0));
            missing.remove(&host.key);
        }
    });
    print_line(&format!("found {}", started_at.elapsed().as_millis()));
    // Keep announcing until the parent closes stdin, since other hosts may still be searching.
    std::io::stdin().read_line(&mut String::new()).unwrap();
}

#[expect(clippy::print_stdout, reason = "the parent reads it")]
fn print_line(line: &str) {
    println!("{line}");
}

fn main() -> ExitCode {
    if let Ok(index) = env::var(HOST_INDEX_VAR) {
        run_host(index.parse().unwrap());
        return ExitCode::SUCCESS;
    }
    manyhands_test_support::run_trials!(hosts_discover_each_other_without_configuration)
}

fn hosts_discover_each_other_without_configuration() -> Result<(), String> {
    let skip_reason = "network namespaces need root on Linux, and `ip` from iproute2";
    let lan = Lan::create().ok_or(skip_reason)?;
    let mut hosts: Vec<Child> = (0..HOST_COUNT).map(|index| lan.start(index)).collect();
    let mut slowest_ms = 0;
    // Keep the pipes open until the children exit, or their writes would fail.
    let mut outputs: Vec<_> =
        hosts.iter_mut().map(|host| BufReader::new(host.stdout.take().unwrap()).lines()).collect();
    for lines in &mut outputs {
        let elapsed_ms = lines.map(Result::unwrap).find_map(|line| {
            let ms = line.strip_prefix("found ")?;
            Some(ms.parse::<u64>().unwrap())
        });
        slowest_ms =
            slowest_ms.max(elapsed_ms.expect("a host exited before discovering the others"));
    }
    for mut host in hosts {
        drop(host.stdin.take());
        assert!(host.wait().unwrap().success());
    }
    drop(outputs);
    print_line(&format!("figure lan_discovery_ms {slowest_ms} ms"));
    Ok(())
}

/// A bridge with a veth pair to each host's namespace. Dropping it deletes the namespaces.
struct Lan {
    prefix: String,
}

impl Lan {
    /// Returns `None` if namespaces or bridges are unavailable.
    fn create() -> Option<Self> {
        let lan = Self { prefix: format!("mh{}", std::process::id()) };
        let switch = lan.switch();
        ip(&["netns", "add", &switch])?;
        ip(&["-n", &switch, "link", "add", "br0", "type", "bridge"])?;
        ip(&["-n", &switch, "link", "set", "br0", "up"])?;
        for index in 0..HOST_COUNT {
            let (host, port) = (lan.host(index), format!("p{index}"));
            let address = format!("10.77.0.{}/24", index + 1);
            ip(&["netns", "add", &host])?;
            let veth = ["link", "add", &port, "type", "veth", "peer", "name", "eth0", "netns"];
            ip(&[&["-n", &switch], &veth[..], &[&host]].concat())?;
            ip(&["-n", &switch, "link", "set", &port, "master", "br0", "up"])?;
            ip(&["-n", &host, "address", "add", &address, "dev", "eth0"])?;
            ip(&["-n", &host, "link", "set", "eth0", "up"])?;
            ip(&["-n", &host, "link", "set", "lo", "up"])?;
        }
        Some(lan)
    }

    fn start(&self, index: u8) -> Child {
        Command::new("ip")
            .args(["netns", "exec", &self.host(index)])
            .arg(env::current_exe().unwrap())
            .env(HOST_INDEX_VAR, index.to_string())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap()
    }

    fn switch(&self) -> String {
        format!("{}s", self.prefix)
    }

    fn host(&self, index: u8) -> String {
        format!("{}h{index}", self.prefix)
    }
}

impl Drop for Lan {
    fn drop(&mut self) {
        for index in 0..HOST_COUNT {
            ip(&["netns", "delete", &self.host(index)]);
        }
        ip(&["netns", "delete", &self.switch()]);
    }
}

/// Runs `ip`. Returns `None` if it is missing or fails.
fn ip(args: &[&str]) -> Option<()> {
    let status = Command::new("ip").args(args).stderr(Stdio::null()).status();
    status.ok().filter(std::process::ExitStatus::success).map(drop)
}
