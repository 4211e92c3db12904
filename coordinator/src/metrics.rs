//! Numbers for a monitoring system: what happened since the start, and how things stand.
//!
//! What happens is counted where it happens; how things stand is looked up when somebody asks.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use manyhands_core::api::effect::Effect;
use manyhands_core::api::reply::{Assimilated, Reply, Reported};
use manyhands_core::job::{Counts, Job};
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::encoding::prometheus_text::encode;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::{Histogram, exponential_buckets};
use prometheus_client::metrics::info::Info;
use prometheus_client::registry::Registry;

/// From a tenth of a millisecond to about half a minute.
const BUCKETS: (f64, f64, u16) = (1e-4, 4.0, 10);

/// Everything that is counted, and the last look at how things stand.
pub(crate) struct Metrics {
    registry: Registry,
    calls: Family<Call, Counter>,
    call_seconds: Family<Method, Histogram>,
    commit_seconds: Histogram,
    commits_failed: Counter,
    leases: Counter,
    reports: Family<Outcome, Counter>,
    units_done: Counter,
    suspensions: Counter,
    hosts_connected: Gauge,
    leader: Gauge,
    blobs_writable: Gauge,
    jobs_open: Gauge,
    units: Family<State, Gauge>,
    blob_bytes: Gauge,
    disk_free_bytes: Gauge,
    damaged_files: Gauge,
    scrub_problems: Gauge,
    certificate_expiry: Gauge,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct Call {
    method: String,
    code: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct Method {
    method: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct Outcome {
    outcome: &'static str,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct State {
    state: &'static str,
}

/// How things stand now.
#[derive(Debug)]
pub(crate) struct Standing {
    pub(crate) hosts_connected: usize,
    pub(crate) is_leader: bool,
    pub(crate) are_blobs_writable: bool,
    pub(crate) jobs: Vec<Job>,
    pub(crate) disk_free_bytes: u64,
    pub(crate) damaged_files: usize,
}

fn seconds() -> Histogram {
    let (first, factor, buckets) = BUCKETS;
    Histogram::new(exponential_buckets(first, factor, buckets))
}

impl Default for Metrics {
    fn default() -> Self {
        let mut metrics = Self {
            registry: Registry::with_prefix("manyhands"),
            calls: Family::default(),
            call_seconds: Family::new_with_constructor(seconds),
            commit_seconds: seconds(),
            commits_failed: Counter::default(),
            leases: Counter::default(),
            reports: Family::default(),
            units_done: Counter::default(),
            suspensions: Counter::default(),
            hosts_connected: Gauge::default(),
            leader: Gauge::default(),
            blobs_writable: Gauge::default(),
            jobs_open: Gauge::default(),
            units: Family::default(),
            blob_bytes: Gauge::default(),
            disk_free_bytes: Gauge::default(),
            damaged_files: Gauge::default(),
            scrub_problems: Gauge::default(),
            certificate_expiry: Gauge::default(),
        };
        metrics.register();
        metrics
    }
}

impl fmt::Debug for Metrics {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Metrics").finish_non_exhaustive()
    }
}

impl Metrics {
    /// Says what each number means.
    fn register(&mut self) {
        let all = &mut self.registry;
        let version = Info::new(vec![("version", env!("CARGO_PKG_VERSION"))]);
        all.register("build", "The program's version", version);
        all.register("calls", "Calls that were answered", self.calls.clone());
        let help = "Time until the answer to a call began";
        all.register("call_seconds", help, self.call_seconds.clone());
        let help = "Time to decide a group of commands and write it to disk";
        all.register("commit_seconds", help, self.commit_seconds.clone());
        let help = "Groups of commands that were not written to disk";
        all.register("commits_failed", help, self.commits_failed.clone());
        all.register("leases", "Copies of units given to hosts", self.leases.clone());
        all.register("reports", "Copies of units reported by hosts", self.reports.clone());
        all.register("units_done", "Units whose results were accepted", self.units_done.clone());
        let help = "Times that a host was suspended for wrong answers";
        all.register("suspensions", help, self.suspensions.clone());
        all.register("hosts_connected", "Hosts that are connected", self.hosts_connected.clone());
        all.register("leader", "1 if this coordinator runs the engine", self.leader.clone());
        let help = "0 while the disk is nearly full, or the bucket is unavailable or another's";
        all.register("blobs_writable", help, self.blobs_writable.clone());
        all.register("jobs_open", "Jobs that are open", self.jobs_open.clone());
        all.register("units", "Units of open jobs by their state", self.units.clone());
        let help = "Bytes of programs, inputs and results on disk, at the last sweep";
        all.register("blob_bytes", help, self.blob_bytes.clone());
        let help = "Free bytes on the disk of the data folder";
        all.register("disk_free_bytes", help, self.disk_free_bytes.clone());
        let help = "Files of jobs that are damaged or missing, and not yet repaired";
        all.register("damaged_files", help, self.damaged_files.clone());
        let help = "Problems with the databases and the key that the last background scrub found";
        all.register("scrub_problems", help, self.scrub_problems.clone());
        let help = "When the site's certificate expires; 0 without TLS, 1 until there is one";
        all.register("certificate_expiry_timestamp_seconds", help, self.certificate_expiry.clone());
    }

    /// A call was answered. Methods that do not exist are counted as one, since anybody can make names up.
    pub(crate) fn answered(&self, method: &str, code: tonic::Code, took: Duration) {
        let is_known = code != tonic::Code::Unimplemented;
        let method = if is_known { method.trim_start_matches('/') } else { "unknown" }.to_owned();
        self.call_seconds
            .get_or_create(&Method { method: method.clone() })
            .observe(took.as_secs_f64());
        self.calls.get_or_create(&Call { method, code: format!("{code:?}") }).inc();
    }

    /// A group of commands was decided and is on disk.
    pub(crate) fn committed(&self, replies: &[Reply], effects: &[Effect], took: Duration) {
        self.commit_seconds.observe(took.as_secs_f64());
        let suspended = effects.iter().filter(|effect| matches!(effect, Effect::Suspended { .. }));
        self.suspensions.inc_by(suspended.count() as u64);
        for reply in replies {
            match reply {
                Reply::Leased(leased) => {
                    self.leases.inc_by(leased.leases.len() as u64);
                }
                Reply::Reported(reports) => self.reported(reports),
                Reply::Assimilated(units) => {
                    let done = units.iter().filter(|unit| **unit == Assimilated::Done);
                    self.units_done.inc_by(done.count() as u64);
                }
                _ => {}
            }
        }
    }

    /// Finding a counter takes a lock and a hash, so that is done once for reports in a row that fared alike.
    fn reported(&self, reports: &[Reported]) {
        let outcome = |report: &Reported| match report {
            Reported::Accepted => Outcome { outcome: "accepted" },
            Reported::Duplicate => Outcome { outcome: "duplicate" },
            Reported::Refused(_) => Outcome { outcome: "refused" },
        };
        for alike in reports.chunk_by(|one, next| outcome(one) == outcome(next)) {
            self.reports.get_or_create(&outcome(&alike[0])).inc_by(alike.len() as u64);
        }
    }

    /// A group of commands is not on disk.
    pub(crate) fn failed(&self) {
        self.commits_failed.inc();
    }

    /// So many bytes of blobs are held.
    pub(crate) fn holds(&self, blob_bytes: u64) {
        self.blob_bytes.set(signed(blob_bytes));
    }

    /// The background scrub has checked the databases and the key.
    pub(crate) fn scrubbed(&self, problems: usize) {
        self.scrub_problems.set(signed(problems as u64));
    }

    /// The site's certificate expires so many seconds after 1970. A missing one has expired.
    pub(crate) fn certificate_expires(&self, at_s: Option<i64>) {
        self.certificate_expiry.set(at_s.unwrap_or(1));
    }

    /// All numbers, in Prometheus' own text format: `promtool` does not read OpenMetrics.
    pub(crate) fn page(&self, now: &Standing) -> String {
        self.leader.set(now.is_leader.into());
        self.blobs_writable.set(now.are_blobs_writable.into());
        self.hosts_connected.set(signed(now.hosts_connected as u64));
        self.jobs_open.set(signed(now.jobs.len() as u64));
        self.damaged_files.set(signed(now.damaged_files as u64));
        self.disk_free_bytes.set(signed(now.disk_free_bytes));
        let sum =
            |of: fn(&Counts) -> u32| now.jobs.iter().map(|job| u64::from(of(&job.counts))).sum();
        let units: [(_, u64); 4] = [
            ("waiting", sum(|counts| counts.waiting)),
            ("begun", sum(|counts| counts.open)),
            ("done", sum(|counts| counts.done.saturating_add(counts.validated))),
            ("failed", sum(|counts| counts.failed)),
        ];
        for (state, count) in units {
            self.units.get_or_create(&State { state }).set(signed(count));
        }
        let mut page = String::new();
        // Writing to a string does not fail.
        encode(&mut page, &self.registry).unwrap_or_default();
        page
    }
}

fn signed(number: u64) -> i64 {
    i64::try_from(number).unwrap_or(i64::MAX)
}

/// Shared by whoever counts.
pub(crate) type SharedMetrics = Arc<Metrics>;
