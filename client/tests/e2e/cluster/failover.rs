//! Failover under load: the leader is killed, frozen or cut off from its database.
//!
//! ```text
//! FAILOVER_KILLS=50 deploy/cluster/check.sh
//! ```
#![expect(clippy::print_stdout, reason = "prints measurements")]

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use std::{env, fs};

use manyhands_coordinator::store::sqlite::SqlStore;
use manyhands_coordinator::store::sqlite::postgres::Postgres;
use manyhands_core::store::invariant;
use manyhands_proto::identity::Identity;
use manyhands_test_support::servers::{crash_database, new_database};
use nix::sys::signal::Signal;
use serde_json::Value;

use super::hosts::{HOSTS, Hosts, Replica};
use super::nodes::{Cluster, Leader, NODES};
use super::relay::{pass, relay};
use crate::grid::JobNumber;

/// Units of the job that accompanies each fault.
const UNITS: u64 = 200;

/// A cluster whose hosts always have work.
struct LoadedCluster {
    hosts: Hosts,
    cluster: Cluster,
    endless: JobNumber,
    jobs: Vec<JobNumber>,
}

impl LoadedCluster {
    fn start(database: &str) -> Self {
        let cluster = Cluster::start(database, "warn");
        let key = Identity::load(&cluster.grid.path("coordinator/coordinator.key")).unwrap();
        let endless = cluster.grid.submit(&cluster.grid.dice(10_000_000, ""));
        let hosts = Hosts::start(cluster.ports, key.public_key());
        Self { hosts, cluster, endless, jobs: Vec::new() }
    }

    /// Waits until every host has work, submits a job, and returns the leader.
    fn before_fault(&mut self) -> Leader {
        self.wait_for_leases(Instant::now(), |_| true);
        self.jobs.push(self.cluster.grid.submit_text(&format!(
            "name = 'job {}'\nmodule = 'dice.wasm'\nmemory = '1 MiB'\nquorum.size = 2\n\
             axis = [{{ name = 'n', range = {{ start = 1, end = {UNITS} }} }}]",
            self.jobs.len()
        )));
        self.cluster.leader()
    }

    /// Waits until the hosts of the chosen coordinators have got leases after `since`.
    fn wait_for_leases(&self, since: Instant, is_chosen: impl Fn(usize) -> bool) {
        self.cluster.grid.wait_until(|_| {
            let leased_at = self.hosts.events().leased_at;
            (0..HOSTS).all(|host| !is_chosen(host % NODES) || leased_at[host] > Some(since))
        });
    }

    /// Runs a fault that ends the leader's term. Hosts of the other coordinators must stay
    /// connected. Returns how long it took until all of them had leases from the next leader.
    fn survive(&mut self, old: Leader, fault: impl FnOnce(&mut Cluster)) -> Duration {
        let (disconnects, started_at) = (self.hosts.events().disconnects, Instant::now());
        fault(&mut self.cluster);
        self.cluster.leader_after(old.epoch);
        self.wait_for_leases(Instant::now(), |node| node != old.node);
        let now = self.hosts.events().disconnects;
        for host in (0..HOSTS).filter(|host| host % NODES != old.node) {
            assert_eq!(now[host], disconnects[host], "host {host} was disconnected");
        }
        started_at.elapsed()
    }

    /// Every job ends, the ledger pays each acknowledged report exactly once, and the store's
    /// invariants hold.
    fn check(self) {
        let grid = &self.cluster.grid;
        for job in &self.jobs {
            grid.watch(*job).wait_for(|line| line.contains("is finished"));
            assert_eq!(grid.job(*job)["units"]["done"], UNITS);
        }
        // No lease may have been lost with a reply: it would stay until it expires.
        grid.ok(&["coordinator", "pause", "--data", &grid.text("coordinator")]);
        grid.wait_until(|grid| grid.hosts().as_array().unwrap().iter().all(|it| it["leases"] == 0));
        assert!(grid.paid(self.endless) > 0);
        let mut paid: BTreeSet<Replica> = BTreeSet::new();
        for line in fs::read_to_string(grid.path("ledger.jsonl")).unwrap().lines() {
            let row: Value = serde_json::from_str(line).unwrap();
            assert_ne!(row["kind"], "take-back", "{row}");
            if row["kind"] == "grant" {
                let replica = ["job", "unit", "replica"].map(|key| row[key].as_u64().unwrap());
                assert!(paid.insert(replica), "paid twice: {row}");
            }
        }
        let events = self.hosts.events();
        let lost: Vec<&Replica> = events.acknowledged.difference(&paid).collect();
        assert!(lost.is_empty(), "acknowledged and lost: {lost:?}");
        assert_eq!(events.refusals, [""; 0]);
        assert!(
            grid.hosts().as_array().unwrap().iter().all(|it| it["expired"] == 0),
            "{}",
            grid.hosts()
        );
        let store = SqlStore::new(Postgres::new(&self.cluster.database.parse().unwrap()));
        invariant::check(&store).unwrap();
        println!("figure failover_acknowledged_reports {} reports", events.acknowledged.len());
    }
}

#[test]
#[ignore = "needs servers: run deploy/cluster/check.sh"]
fn killed_leaders_lose_nothing() {
    let (mut loaded, mut gaps) = (LoadedCluster::start(&new_database()), Vec::new());
    for _ in 0..env::var("FAILOVER_KILLS").map_or(5, |text| text.parse().unwrap()) {
        let old = loaded.before_fault();
        gaps.push(loaded.survive(old, |cluster| cluster.kill(old.node)));
        loaded.cluster.start_node(old.node);
    }
    loaded.check();
    gaps.sort();
    println!("figure failover_median_s {:.2} s", gaps[gaps.len() / 2].as_secs_f64());
    println!("figure failover_max_s {:.2} s", gaps[gaps.len() - 1].as_secs_f64());
}

#[test]
#[ignore = "needs servers: run deploy/cluster/check.sh"]
fn frozen_leader_and_crashed_database_lose_nothing() {
    let mut loaded = LoadedCluster::start(&new_database());
    for _ in 0..2 {
        let old = loaded.before_fault();
        loaded.survive(old, |cluster| cluster.signal(old.node, Signal::SIGSTOP));
        loaded.cluster.signal(old.node, Signal::SIGCONT);

        let old = loaded.before_fault();
        crash_database();
        loaded.cluster.leader_after(old.epoch);
    }
    loaded.check();
}

#[test]
#[ignore = "needs servers: run deploy/cluster/check.sh"]
fn connection_cut_during_commit_loses_nothing() {
    let direct = new_database();
    let (base, _tls) = direct.split_once('?').unwrap();
    let server = base.split(['@', '/']).nth(3).unwrap();
    let is_armed = Arc::new(AtomicBool::new(false));
    let trigger = Arc::clone(&is_armed);
    // The server commits, but the leader never receives the confirmation.
    let port = relay(server.to_owned(), move |client, server| {
        pass(client, server, |answer| {
            let is_commit = answer.windows(7).any(|it| it == b"COMMIT\0");
            !(is_commit && trigger.swap(false, Ordering::SeqCst))
        });
    });
    let mut loaded = LoadedCluster::start(&base.replace(server, &format!("127.0.0.1:{port}")));
    for _ in 0..5 {
        let old = loaded.before_fault();
        loaded.survive(old, |_| is_armed.store(true, Ordering::SeqCst));
    }
    loaded.check();
}
