//! Fake hosts that report results without computing, and record which were acknowledged.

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

/// Two hosts per coordinator.
pub(super) const HOSTS: usize = 2 * NODES;

/// Leases per request.
const BATCH: u32 = 4;

/// Job, unit and replica number.
pub(super) type Replica = [u64; 3];

/// Events that the hosts have recorded.
#[derive(Default)]
pub(super) struct Events {
    pub(super) acknowledged: BTreeSet<Replica>,
    /// By host: when it last got leases, and how often its stream has ended.
    pub(super) leased_at: [Option<Instant>; HOSTS],
    pub(super) disconnects: [u32; HOSTS],
    pub(super) refusals: Vec<String>,
}

/// The running hosts, which stop when this is dropped. Host `n` uses coordinator `n % NODES`.
pub(super) struct Hosts {
    events: Arc<Mutex<Events>>,
    _runtime: Runtime,
}

impl Hosts {
    pub(super) fn start(ports: [u16; NODES], key: PublicKey) -> Self {
        let (runtime, events) = (Runtime::new().unwrap(), Arc::<Mutex<Events>>::default());
        for number in 0..HOSTS {
            let address = format!("127.0.0.1:{}", ports[number % NODES]).parse().unwrap();
            let identity = Identity::from_seed(&[u8::try_from(number).unwrap(); 32]);
            let (endpoint, events) = (Endpoint::Pinned { address, key }, Arc::clone(&events));
            let (manifests, unacknowledged) = Default::default();
            runtime.spawn(
                Host { number, identity, endpoint, events, manifests, unacknowledged }.run(),
            );
        }
        Self { events, _runtime: runtime }
    }

    pub(super) fn events(&self) -> MutexGuard<'_, Events> {
        self.events.lock().unwrap()
    }
}

struct Host {
    number: usize,
    identity: Identity,
    endpoint: Endpoint,
    events: Arc<Mutex<Events>>,
    manifests: BTreeMap<u64, Digest>,
    /// Reports by batch number. They are resent after a reconnect, as a real worker does.
    unacknowledged: BTreeMap<u64, v1::Reports>,
}

impl Host {
    async fn run(mut self) {
        loop {
            drop(Box::pin(self.attach()).await);
            self.events.lock().unwrap().disconnects[self.number] += 1;
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }

    async fn attach(&mut self) -> Result<(), Box<dyn Error + Send + Sync>> {
        let mut work = WorkClient::new(link::connect(&self.endpoint, &self.identity).await?);
        let mut enrol = enrolment(&format!("host {}", self.number), "");
        enrol.capabilities.as_mut().unwrap().profiles = (1..=profile::DEPENDENT).collect();
        work.enrol(enrol).await?;
        let (sender, messages) = mpsc::unbounded_channel();
        let send =
            |it| sender.send(v1::WorkerMessage { message: Some(it) }).or(Err("the stream ended"));
        let want = || Out::Want(v1::Want { leases: BATCH, ..Default::default() });
        let reports = self.unacknowledged.values().flat_map(|batch| &batch.reports);
        let held = reports.filter_map(|report| report.replica).collect();
        send(Out::Hello(v1::Hello { held, ..Default::default() }))?;
        self.unacknowledged.values().try_for_each(|batch| send(Out::Reports(batch.clone())))?;
        send(want())?;
        let mut stream = work.attach(UnboundedReceiverStream::new(messages)).await?.into_inner();
        while let Some(v1::CoordinatorMessage { message }) = stream.message().await? {
            match message {
                Some(In::Leases(leases)) => {
                    self.events.lock().unwrap().leased_at[self.number] = Some(Instant::now());
                    send(Out::Reports(self.compute(leases)))?;
                    send(want())?;
                }
                Some(In::Acknowledged(ack)) => self.acknowledged(ack),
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
            statement::attach(&mut report, &self.manifests[&replica.job]).unwrap();
            report
        };
        let number = self.unacknowledged.keys().last().map_or(0, |last| last + 1);
        let reports = leases.leases.into_iter().map(report).collect();
        let mut batch = v1::Reports { batch: number, reports, ..Default::default() };
        statement::sign(&self.identity, &mut batch);
        self.unacknowledged.insert(number, batch.clone());
        batch
    }

    fn acknowledged(&mut self, ack: v1::Acknowledged) {
        let batch = self.unacknowledged.remove(&ack.batch).unwrap();
        let replicas = batch.reports.into_iter().filter_map(|report| report.replica);
        let accepted =
            replicas.filter(|it| ack.refused.iter().all(|refusal| refusal.replica != Some(*it)));
        let mut events = self.events.lock().unwrap();
        events.acknowledged.extend(accepted.map(|it| [it.job, it.unit.into(), it.number.into()]));
        events.refusals.extend(ack.refused.into_iter().map(|refused| refused.reason));
    }
}
