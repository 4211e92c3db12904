//! Seeded faults of PostgreSQL and S3 hit three coordinators, while workers restart. Once they
//! stop, every job must end with the results of an undisturbed run. No coordinator is restarted.
//!
//! ```text
//! MANYHANDS_TEST_FULL=1 CHAOS_FAULTS=200 CHAOS_SEED=7 deploy/cluster/check.sh \
//!     cargo test --workspace --test e2e -- --ignored server_faults
//! ```

pub(super) mod servers;
#[path = "../../machine/chaos/workload.rs"]
mod workload;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use std::{env, thread};

use manyhands_test_support::servers::{psql, s3};
use serde_json::Value;

use self::servers::Servers;
use self::workload::Workload;
use super::nodes::{Cluster, NODES};
use super::relay::{Valve, endpoint, s3_server};
use crate::grid::{Grid, JobNumber};
use crate::process::{stderr, stdout};
use crate::random::Random;

const WORKERS: [&str; 2] = ["ada", "grace"];

/// The documented limit of database connections per coordinator.
const CONNECTIONS_MAX: usize = 20;

/// The longest time that a fault lasts after its effect was seen.
const DURATION_MS_MAX: u64 = 6_000;

const CLOSE_CONNECTIONS: &str =
    "select pg_terminate_backend(pid) from pg_stat_activity where usename = 'grid'";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Fault {
    Switchover,
    /// A failover after which the former primary's address accepts connections and never answers.
    SilentHost,
    ReadOnly,
    NoStandby,
    ClosedConnections,
    SlowBucket,
    SilentBucket,
    LostObjects,
}

/// Each fault, with the messages expected by the scientist and in the operator's log.
const FAULTS: [(Fault, Option<[&str; 2]>); 8] = [
    (Fault::Switchover, None),
    (Fault::SilentHost, None),
    (Fault::ReadOnly, Some(["its database, which is read-only", "it is read-only"])),
    (Fault::NoStandby, Some(["has no synchronous standby", "synchronous_standby_names"])),
    (Fault::ClosedConnections, None),
    (Fault::SlowBucket, None),
    (Fault::SilentBucket, Some(["is waiting for its bucket", "bucket is unavailable"])),
    (Fault::LostObjects, None),
];

struct Chaos {
    cluster: Cluster,
    servers: Servers,
    bucket: Valve,
    random: Random,
    jobs: Vec<(JobNumber, Workload)>,
}

#[test]
#[ignore = "needs servers: run deploy/cluster/check.sh"]
#[expect(clippy::print_stdout, reason = "explains a failure")]
fn jobs_end_after_server_faults() {
    let number = |name, default| env::var(name).map_or(default, |text| text.parse().unwrap());
    let mut chaos = Chaos::start(number("CHAOS_SEED", 1));
    let jobs = Workload::ALL.map(|workload| (workload, chaos.submit()));
    let expected = BTreeMap::from(jobs.map(|(workload, job)| (workload, chaos.results(job))));
    let (mut remaining, mut seen) = (Vec::new(), BTreeSet::new());
    for _ in 0..number("CHAOS_FAULTS", FAULTS.len() as u64) {
        if remaining.is_empty() {
            remaining.extend(FAULTS);
        }
        let (fault, messages) = remaining.swap_remove(chaos.random.index(remaining.len()));
        let job = chaos.submit();
        println!("job {}, then {fault:?}", job.0);
        chaos.inject(fault);
        if let Some([scientist, operator]) = messages.filter(|_| seen.insert(fault)) {
            chaos.cluster.grid.wait_until(|grid| {
                let why = grid.run(&["why", "job", &job.0.to_string()]);
                (stdout(&why) + &stderr(&why)).contains(scientist)
            });
            chaos.cluster.grid.wait_until(|_| chaos.cluster.logs().contains(operator));
        }
        chaos.restart_a_worker();
        thread::sleep(Duration::from_millis(chaos.random.below(DURATION_MS_MAX)));
        let open =
            chaos.servers.sql("select count(*) from pg_stat_activity where usename = 'grid'");
        assert!(open.parse::<usize>().unwrap() <= NODES * CONNECTIONS_MAX, "{open} connections");
        chaos.heal(fault);
    }
    chaos.work_off_backlog();
    for (job, workload) in &chaos.jobs {
        assert!(chaos.results(*job) == expected[workload], "job {} has other results", job.0);
    }
    for host in chaos.cluster.grid.hosts().as_array().unwrap() {
        assert!(host["invalid"] == 0 && host["suspended"] == false, "{host}");
    }
    assert!(!chaos.cluster.logs().contains("take-over"), "a standby was mistaken for a copy");
}

impl Chaos {
    fn start(seed: u64) -> Self {
        let (servers, bucket) = (Servers::start(), Valve::new(s3_server()));
        let mut cluster =
            Cluster::start_with(&servers.url(), endpoint(bucket.port), "blobs.sweep = '5 s'");
        for name in WORKERS {
            cluster.grid.add_worker(name, name, "checkpoint_interval = '1 s'");
        }
        Workload::prepare(&cluster.grid);
        Self { cluster, servers, bucket, random: Random(seed), jobs: Vec::new() }
    }

    /// Submits the next workload, retrying until the grid accepts it.
    fn submit(&mut self) -> JobNumber {
        let (grid, serial) = (&self.cluster.grid, self.jobs.len());
        let workload = Workload::ALL[serial % Workload::ALL.len()];
        let file = workload.job_file(grid, serial, WORKERS.len()).display().to_string();
        let job = grid.eventually(&["submit", &file, "--fresh", "--json"]);
        let job = serde_json::from_str::<Value>(&job).unwrap()["job"].as_u64().unwrap();
        self.jobs.push((JobNumber(job), workload));
        JobNumber(job)
    }

    /// Jobs pile up during the faults and then share the workers, so none of them ends soon. Fails
    /// as soon as the grid stops finishing units.
    fn work_off_backlog(&self) {
        let remaining = |grid: &Grid| -> u64 {
            let jobs: Vec<Value> =
                serde_json::from_str(&grid.eventually(&["jobs", "--json"])).unwrap();
            let count = |job: &Value, name| job["units"][name].as_u64().unwrap();
            let ended = |job| count(job, "done") + count(job, "skipped");
            jobs.iter().map(|job| count(job, "total") - ended(job)).sum()
        };
        while let before @ 1.. = remaining(&self.cluster.grid) {
            self.cluster.grid.wait_until(|grid| remaining(grid) < before);
        }
    }

    /// Returns a job's outputs. Fetching may detect a loss, which the grid then repairs.
    fn results(&self, job: JobNumber) -> BTreeMap<String, Vec<u8>> {
        let (grid, number) = (&self.cluster.grid, job.0.to_string());
        let folder = format!("results-{number}");
        grid.wait_until(|grid| {
            grid.watch(job).wait_for(|line| line.contains("is finished"));
            grid.run(&["fetch", &number, "--to", &grid.text(&folder)]).status.success()
        });
        let mut files = grid.finish(job);
        files.retain(|name, _| !name.ends_with("results.csv") && !name.contains("/."));
        files
    }

    fn restart_a_worker(&mut self) {
        if let Some(name) = WORKERS.get(self.random.index(2 * WORKERS.len())) {
            self.cluster.grid.crash_worker(name);
            self.cluster.grid.restart_worker(name);
        }
    }

    fn inject(&mut self, fault: Fault) {
        let servers = &mut self.servers;
        match fault {
            Fault::Switchover => servers.switch_over(),
            Fault::SilentHost => {
                servers.valves[servers.primary].close();
                servers.switch_over();
                // The grid has to work while that host is silent.
                self.submit();
            }
            Fault::ReadOnly => {
                servers.sql("alter database grid set default_transaction_read_only = on");
                servers.sql(CLOSE_CONNECTIONS);
            }
            Fault::NoStandby => servers.stop_server(1 - servers.primary),
            Fault::ClosedConnections => drop(servers.sql(CLOSE_CONNECTIONS)),
            Fault::SlowBucket => self.bucket.delay(Duration::from_millis(500)),
            Fault::SilentBucket => self.bucket.close(),
            Fault::LostObjects => {
                let sql = "select name from object where state = 1 order by md5(name) limit 3";
                for name in psql(&servers.url_of(servers.primary), sql).lines() {
                    s3("DELETE", &self.cluster.bucket, name, b"");
                }
            }
        }
    }

    fn heal(&self, fault: Fault) {
        let servers = &self.servers;
        match fault {
            Fault::ReadOnly => drop(servers.sql("alter database grid reset all")),
            Fault::NoStandby => servers.start_server(1 - servers.primary),
            _ => servers.valves.iter().chain([&self.bucket]).for_each(Valve::open),
        }
    }
}
