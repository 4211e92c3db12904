//! Hosts that compute nothing, and remember which of their reports were acknowledged.

use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};

use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::profile;
use manyhands_net::link::{self, Endpoint};
use manyhands_proto::identity::{Identity, PublicKey};
use manyhands_proto::v1::coordinator_message::Message as In;
use manyhands_proto::v1::work_client::WorkClient;
use manyhands_proto::v1::worker_message::Message as Out;
use manyhands_proto::{statement, v1};
use manyhands_test_support::messages::{enrolment, success};
use tokio::runtime::Runtime;
use tokio::sync::mpsc;
use tokio_stream::wrappers::UnboundedReceiverStream;

use super::nodes::NODES;

/// Two on each coordinator.
pub(super) const HOSTS: usize = 2 * NODES;

/// Leases that a host asks for at a time.
const BATCH: u32 = 4;

/// Job, unit and replica number.
pub(super) type Replica = [u64; 3];

/// What the hosts have seen.
#[derive(Default)]
pub(super) struct Seen {
    pub(super) acknowledged: BTreeSet<Replica>,
    /// By host: when it last got leases, and how often its stream has ended.
    pub(super) leased_at: [Option<Instant>; HOSTS],
    pub(super) disconnects: [u32; HOSTS],
    pub(super) refusals: Vec<String>,
}

/// Host `n` uses coordinator `n % NODES`. Dropping this ends them.
pub(super) struct Hosts {
    seen: Arc<Mutex<Seen>>,
    _runtime: Runtime,
}

impl Hosts {
    pub(super) fn start(ports: [u16; NODES], key: PublicKey) -> Self {
        let (runtime, seen) = (Runtime::new().unwrap(), Arc::<Mutex<Seen>>::default());
        for number in 0..HOSTS {
            let address = format!("127.0.0.1:{}", ports[number % NODES]).parse().unwrap();
            let identity = Identity::from_seed(&[u8::try_from(number).unwrap(); 32]);
            let (endpoint, seen) = (Endpoint::Pinned { address, key }, Arc::clone(&seen));
            let (manifests, unacknowledged) = Default::default();
            runtime
                .spawn(Host { number, identity, endpoint, seen, manifests, unacknowledged }.run());
        }
        Self { seen, _runtime: runtime }
    }

    pub(super) fn seen(&self) -> MutexGuard<'_, Seen> {
        self.seen.lock().unwrap()
    }
}

struct Host {
    number: usize,
    identity: Identity,
    endpoint: Endpoint,
    seen: Arc<Mutex<Seen>>,
    manifests: BTreeMap<u64, Digest>,
    /// By batch. As a worker does, it sends them again after a reconnect.
    unacknowledged: BTreeMap<u64, v1::Reports>,
}

impl Host {
    async fn run(mut self) {
        loop {
            drop(Box::pin(self.attach()).await);
            self.seen.lock().unwrap().disconnects[self.number] += 1;
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }

    async fn attach(&mut self) -> Result<(), Box<dyn Error + Send + Sync>> {
        let mut work = WorkClient::new(link::connect(&self.endpoint, &self.identity).await?);
        let mut enrol = enrolment(&format!("host {}", self.number), "");
        enrol.capabilities.as_mut().unwrap().profiles = (1..=profile::DEPENDENT).collect();
        work.enrol(enrol).await?;
        let (to, messages) = mpsc::unbounded_channel();
        let say = |it| to.send(v1::WorkerMessage { message: Some(it) }).or(Err("the stream ended"));
        let want = || Out::Want(v1::Want { leases: BATCH, outlook: None, slots: None });
        let reports = self.unacknowledged.values().flat_map(|batch| &batch.reports);
        let held = reports.filter_map(|report| report.replica).collect();
        say(Out::Hello(v1::Hello { held, ..Default::default() }))?;
        self.unacknowledged.values().try_for_each(|batch| say(Out::Reports(batch.clone())))?;
        say(want())?;
        let mut from = work.attach(UnboundedReceiverStream::new(messages)).await?.into_inner();
        while let Some(v1::CoordinatorMessage { message }) = from.message().await? {
            match message {
                Some(In::Leases(leases)) => {
                    self.seen.lock().unwrap().leased_at[self.number] = Some(Instant::now());
                    say(Out::Reports(self.compute(leases)))?;
                    say(want())?;
                }
                Some(In::Acknowledged(told)) => self.acknowledged(told),
                _ => {}
            }
        }
        Ok(())
    }

    fn compute(&mut self, leases: v1::Leases) -> v1::Reports {
        for job in leases.jobs {
            self.manifests.insert(job.job, Digest(job.manifest[..].try_into().unwrap()));
        }
        let report = |lease: v1::Lease| {
            let replica = lease.replica.unwrap();
            let mut report = success(replica, &replica.unit.to_le_bytes());
            statement::state(&mut report, &self.manifests[&replica.job]).unwrap();
            report
        };
        let number = self.unacknowledged.keys().last().map_or(0, |last| last + 1);
        let reports = leases.leases.into_iter().map(report).collect();
        let mut batch = v1::Reports { batch: number, reports, ..Default::default() };
        statement::sign(&self.identity, &mut batch);
        self.unacknowledged.insert(number, batch.clone());
        batch
    }

    fn acknowledged(&mut self, told: v1::Acknowledged) {
        let batch = self.unacknowledged.remove(&told.batch).unwrap();
        let replicas = batch.reports.into_iter().filter_map(|report| report.replica);
        let taken = replicas.filter(|it| told.refused.iter().all(|no| no.replica != Some(*it)));
        let mut seen = self.seen.lock().unwrap();
        seen.acknowledged.extend(taken.map(|it| [it.job, it.unit.into(), it.number.into()]));
        seen.refusals.extend(told.refused.into_iter().map(|refused| refused.reason));
    }
}
