//! The load generator: simulated hosts that report results without computing them.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use bytes::Bytes;
use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::dependency::question;
use manyhands_core::job::manifest::profile;
use manyhands_proto::identity::Identity;
use manyhands_proto::v1::coordinator_message::Message as In;
use manyhands_proto::v1::work_client::WorkClient;
use manyhands_proto::v1::worker_message::Message as Out;
use manyhands_proto::{statement, v1};
use manyhands_test_support::messages::{enrolment, success};
use tokio::sync::{Barrier, mpsc};
use tokio::task::JoinSet;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Streaming;
use tonic::transport::Channel;

use crate::grid::{Grid, as_host, identity};
use crate::{HOSTS, RUN_DURATION, TIMEOUT, UNITS_MAX};

/// The number of streams per connection; the server allows 200.
const STREAMS_MAX: usize = 125;

/// The measurements of one run.
pub(crate) struct Outcome {
    pub(crate) lifecycles_per_s: f64,
    latencies: Vec<Duration>,
}

impl Outcome {
    /// The request latency at a quantile, given in thousandths.
    pub(crate) fn quantile_ms(&self, permille: usize) -> f64 {
        let at = self.latencies.len() * permille / 1_000;
        self.latencies[at.min(self.latencies.len() - 1)].as_secs_f64() * 1e3
    }
}

/// The state that all hosts of a run share.
struct Run {
    replicas: u32,
    /// When each round is due, if the run is paced.
    pace: Mutex<Option<Pace>>,
    is_over: AtomicBool,
    latencies: Mutex<Vec<Duration>>,
    start: Barrier,
}

struct Pace {
    interval: Duration,
    next: Option<Instant>,
}

impl Pace {
    /// Paces the rounds for `rate` lifecycles per second.
    fn new(replicas: u32, rate: f64) -> Self {
        Self { interval: Duration::from_secs_f64(f64::from(replicas) / (2.0 * rate)), next: None }
    }

    /// Returns when the next round is due. Late rounds keep their due time, so a slow response also
    /// counts against the rounds queued behind it.
    fn next_due(&mut self) -> Instant {
        let next_due = self.next.unwrap_or_else(Instant::now);
        self.next = Some(next_due + self.interval);
        next_due
    }
}

/// Runs a job on 1,000 hosts, at full speed or at `rate` lifecycles per second.
pub(crate) async fn run(replicas: u32, rate: Option<f64>) -> Outcome {
    run_on(Grid::start(tempfile::tempdir().unwrap()).await, replicas, rate).await
}

pub(crate) async fn run_on(grid: Grid, replicas: u32, rate: Option<f64>) -> Outcome {
    let load = Load::on(grid, replicas, rate).await;
    let lifecycles_per_s = load.rate_during(tokio::time::sleep(RUN_DURATION)).await;
    let run = Arc::clone(&load.run);
    load.stop().await;
    run.outcome(lifecycles_per_s)
}

impl Run {
    /// Takes the latencies recorded since the last call.
    fn outcome(&self, lifecycles_per_s: f64) -> Outcome {
        let mut latencies = std::mem::take(&mut *self.latencies.lock().unwrap());
        latencies.sort_unstable();
        Outcome { lifecycles_per_s, latencies }
    }
}

/// A coordinator with a job that 1,000 hosts work on.
pub(crate) struct Load {
    pub(crate) grid: Grid,
    pub(crate) job: u64,
    run: Arc<Run>,
    hosts: JoinSet<()>,
}

impl Load {
    /// Returns once every host holds its first batch of leases.
    pub(crate) async fn start(replicas: u32, rate: Option<f64>) -> Self {
        Self::on(Grid::start(tempfile::tempdir().unwrap()).await, replicas, rate).await
    }

    pub(crate) async fn on(grid: Grid, replicas: u32, rate: Option<f64>) -> Self {
        let run = Arc::new(Run {
            replicas,
            pace: Mutex::new(rate.map(|rate| Pace::new(replicas, rate))),
            is_over: AtomicBool::new(false),
            latencies: Mutex::default(),
            start: Barrier::new(HOSTS + 1),
        });
        let job = grid.submit(UNITS_MAX).await;
        let mut hosts = JoinSet::new();
        let mut channel = grid.channel().await;
        for number in 0..HOSTS {
            if number % STREAMS_MAX == 0 {
                channel = grid.channel().await;
            }
            hosts.spawn(host(number, channel.clone(), Arc::clone(&run)));
        }
        tokio::time::timeout(TIMEOUT, run.start.wait()).await.unwrap();
        Self { grid, job, run, hosts }
    }

    /// Limits the load to `rate` lifecycles per second.
    pub(crate) fn pace(&self, rate: f64) {
        *self.run.pace.lock().unwrap() = Some(Pace::new(self.run.replicas, rate));
    }

    /// Returns the lifecycles per second while `other` runs.
    async fn rate_during(&self, other: impl Future<Output = ()>) -> f64 {
        // Start the clock after the query, which is slow on a busy coordinator.
        let done_before = self.grid.done(self.job).await;
        let started_at = Instant::now();
        other.await;
        let done = (self.grid.done(self.job).await - done_before).max(1) as f64;
        done / started_at.elapsed().as_secs_f64()
    }

    /// Measures throughput and latency while `other` runs.
    pub(crate) async fn measure_during(&self, other: impl Future<Output = ()>) -> Outcome {
        self.run.latencies.lock().unwrap().clear();
        self.run.outcome(self.rate_during(other).await)
    }

    pub(crate) async fn stop(self) {
        self.run.is_over.store(true, Ordering::Relaxed);
        tokio::time::timeout(TIMEOUT, self.hosts.join_all()).await.unwrap();
        self.grid.stop().await;
    }
}

/// Simulates a host that requests leases and reports them until the run is over.
async fn host(number: usize, channel: Channel, run: Arc<Run>) {
    let mut stream = Stream::attach(number, channel).await;
    stream.round(run.replicas, Vec::new()).await;
    let mut leases = stream.wait_for_leases(false, &run.is_over).await.unwrap();
    // Until the coordinator knows the job's run time, it grants fewer leases than requested.
    while leases.len() < run.replicas as usize / 4 {
        stream.round(run.replicas, stream.reports(leases)).await;
        leases = stream.wait_for_leases(true, &run.is_over).await.unwrap();
    }
    run.start.wait().await;
    while !run.is_over.load(Ordering::Relaxed) {
        let next_due = run.pace.lock().unwrap().as_mut().map_or_else(Instant::now, Pace::next_due);
        tokio::time::sleep_until(next_due.into()).await;
        stream.round(run.replicas, stream.reports(leases)).await;
        let Some(more) = stream.wait_for_leases(true, &run.is_over).await else { return };
        run.latencies.lock().unwrap().push(next_due.elapsed());
        leases = more;
    }
}

/// Hosts that work on any job at full speed.
pub(crate) struct Hosts {
    is_over: Arc<AtomicBool>,
    tasks: JoinSet<()>,
}

impl Hosts {
    /// Connects `count` hosts, each of which requests `replicas` leases per message.
    pub(crate) async fn connect(grid: &Grid, count: usize, replicas: u32) -> Self {
        Self::reporting(grid, count, replicas, plain_success).await
    }

    /// Like [`connect`](Self::connect), with the function that makes up each report.
    pub(crate) async fn reporting(grid: &Grid, count: usize, replicas: u32, run: Program) -> Self {
        let mut hosts = Self { is_over: Arc::default(), tasks: JoinSet::new() };
        let channel = grid.channel().await;
        for number in 0..count {
            let stream = Stream { program: run, ..Stream::attach(number, channel.clone()).await };
            hosts.tasks.spawn(stream.work(replicas, Arc::clone(&hosts.is_over)));
        }
        hosts
    }

    pub(crate) async fn stop(self) {
        self.is_over.store(true, Ordering::Relaxed);
        tokio::time::timeout(TIMEOUT, self.tasks.join_all()).await.unwrap();
    }
}

/// Makes up a replica's report.
type Program = fn(v1::ReplicaId) -> v1::Report;

/// A host's stream.
pub(crate) struct Stream {
    sender: mpsc::Sender<v1::WorkerMessage>,
    receiver: Streaming<v1::CoordinatorMessage>,
    identity: Identity,
    program: Program,
    /// The manifest digest of each job.
    manifests: BTreeMap<u64, Digest>,
}

impl Stream {
    pub(crate) async fn attach(number: usize, channel: Channel) -> Self {
        let mut work = WorkClient::new(channel);
        let mut enrol = enrolment(&format!("host {number}"), "");
        enrol.capabilities.as_mut().unwrap().profiles.push(profile::DEPENDENT);
        work.enrol(as_host(number, enrol)).await.unwrap();
        let (sender, messages) = mpsc::channel(4);
        let stream = as_host(number, ReceiverStream::new(messages));
        send(&sender, Out::Hello(v1::Hello::default())).await;
        let receiver = work.attach(stream).await.unwrap().into_inner();
        let (identity, manifests) = (identity(number), BTreeMap::new());
        let mut stream = Self { sender, receiver, identity, program: plain_success, manifests };
        assert!(matches!(stream.next().await, Some(In::Welcome(_))));
        stream
    }

    async fn work(mut self, replicas: u32, is_over: Arc<AtomicBool>) {
        let mut reports = Vec::new();
        loop {
            let has_reported = !reports.is_empty();
            self.round(replicas, reports).await;
            let Some(leases) = self.wait_for_leases(has_reported, &is_over).await else { return };
            reports = self.reports(leases);
        }
    }

    /// Leases a replica and reports it. Returns how long the lease took.
    pub(crate) async fn compute_one(&mut self) -> Duration {
        let started = Instant::now();
        self.round(1, Vec::new()).await;
        let leases = self.wait_for_leases(false, &AtomicBool::new(false)).await.unwrap();
        let elapsed = started.elapsed();
        self.round(0, self.reports(leases)).await;
        while !matches!(self.next().await.unwrap(), In::Acknowledged(_)) {}
        elapsed
    }

    pub(crate) async fn next(&mut self) -> Option<In> {
        self.receiver.message().await.unwrap().and_then(|message| message.message)
    }

    /// Builds a report for each lease.
    fn reports(&self, leases: Vec<v1::Lease>) -> Vec<v1::Report> {
        let reports = leases.into_iter().map(|lease| {
            let replica = lease.replica.unwrap();
            let inputs = lease.inputs_digest[..].try_into();
            let question = question(self.manifests[&replica.job], inputs.ok().map(Digest));
            let mut report = (self.program)(replica);
            statement::attach(&mut report, &question).unwrap();
            report
        });
        reports.collect()
    }

    /// Sends `reports` and requests `want` more leases.
    pub(crate) async fn round(&mut self, want: u32, reports: Vec<v1::Report>) {
        if !reports.is_empty() {
            let mut batch = v1::Reports { batch: 0, reports, signature: Bytes::new() };
            statement::sign(&self.identity, &mut batch);
            send(&self.sender, Out::Reports(batch)).await;
        }
        send(&self.sender, Out::Want(v1::Want { leases: want, ..Default::default() })).await;
    }

    /// Waits for leases, and for the acknowledgement of reports if there were any; `None` when the
    /// run is over.
    async fn wait_for_leases(
        &mut self,
        has_reported: bool,
        is_over: &AtomicBool,
    ) -> Option<Vec<v1::Lease>> {
        let mut is_acknowledged = !has_reported;
        let mut leases = Vec::new();
        while !is_acknowledged || leases.is_empty() {
            let next = tokio::time::timeout(Duration::from_secs(1), self.next()).await;
            match next {
                Ok(Some(In::Acknowledged(ack))) => {
                    assert_eq!(ack.refused, []);
                    is_acknowledged = true;
                }
                Ok(Some(In::Leases(granted))) => {
                    for job in &granted.jobs {
                        self.manifests
                            .insert(job.job, Digest(job.manifest[..].try_into().unwrap()));
                    }
                    leases.extend(granted.leases);
                }
                Ok(Some(In::Ended(_) | In::Notices(_) | In::CallBack(_) | In::Abort(_))) => {}
                Ok(other) => panic!("{other:?}"),
                Err(_timeout) if is_over.load(Ordering::Relaxed) => return None,
                Err(_timeout) => {}
            }
        }
        Some(leases)
    }
}

async fn send(sender: &mpsc::Sender<v1::WorkerMessage>, message: Out) {
    sender.send(v1::WorkerMessage { message: Some(message) }).await.unwrap();
}

fn plain_success(replica: v1::ReplicaId) -> v1::Report {
    success(replica, &replica.unit.to_le_bytes())
}
