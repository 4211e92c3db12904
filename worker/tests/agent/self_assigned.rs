//! During a coordinator outage, the worker continues with self-assigned units.

use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::JobId;
use manyhands_core::base::key::Key;
use manyhands_core::base::time::Span;
use manyhands_core::worker::self_assign::{Commitment, is_unnumbered};
use manyhands_proto::identity::Identity;
use manyhands_proto::v1::coordinator_message::Message as Out;
use manyhands_proto::v1::worker_message::Message as In;
use manyhands_proto::{statement, v1};
use manyhands_worker::{Config, Stop};
use tempfile::TempDir;

use super::coordinator::{Coordinator, Stream};
use super::harness::{HELLO, Job, Worker, lease, one_slot};

/// A worker that has earned credit for a job, and whose coordinator is now unavailable.
struct Outage {
    dir: TempDir,
    coordinator: Coordinator,
    worker: Worker,
}

fn config(dir: &TempDir, coordinator: &Coordinator) -> Config {
    let choose_after = Some(Span::ZERO);
    Config { choose_after, ..one_slot(dir.path(), &coordinator.invite()) }
}

impl Outage {
    async fn start(job: &Job) -> Self {
        Self::start_after(job, None).await
    }

    /// Like `start`, but the coordinator sends `last_message` before the outage.
    async fn start_after(job: &Job, last_message: Option<Out>) -> Self {
        let dir = tempfile::tempdir().unwrap();
        let mut coordinator = Coordinator::start().await;
        job.put(&coordinator);
        let worker = Worker::with(config(&dir, &coordinator));
        let mut stream = coordinator.accept().await;
        stream.send(job.leases([0])).await;
        stream.report().await;
        let mut status = worker.status.clone();
        status.wait_for(|status| status.credit_micro > 0).await.unwrap();
        coordinator.set_unavailable(true);
        if let Some(last_message) = last_message {
            stream.send(last_message).await;
        }
        drop(stream);
        status.wait_for(|status| !status.coordinators[0].connected).await.unwrap();
        Self { dir, coordinator, worker }
    }

    /// Waits until a slot runs a self-assigned unit.
    async fn wait_for_self_assignment(&mut self) {
        let is_chosen = |status: &manyhands_worker::control::Status| {
            status.slots.iter().flatten().any(|running| is_unnumbered(running.replica))
        };
        self.worker.status.wait_for(is_chosen).await.unwrap();
    }

    async fn reconnect(&mut self) -> Stream {
        self.coordinator.set_unavailable(false);
        self.coordinator.accept().await
    }

    fn identity(&self) -> Identity {
        Identity::load_or_create(&self.dir.path().join("key")).unwrap()
    }

    fn key(&self) -> Key {
        Key(*self.identity().public_key().as_bytes())
    }
}

/// Returns the first claimed unit, from `Hello` or a later message.
async fn first_claim(stream: &mut Stream) -> v1::ChosenUnit {
    if let Some(claim) = stream.hello.claims.first() {
        return claim.units[0].clone();
    }
    loop {
        match stream.receive().await {
            Some(In::Claim(claim)) => return claim.units[0].clone(),
            Some(_) => {}
            None => panic!("the stream ended before a claim"),
        }
    }
}

#[tokio::test]
async fn self_assigned_unit_is_claimed_and_reported_with_its_salt() {
    let job = Job::with_confidence(HELLO);
    let mut outage = Outage::start(&job).await;
    outage.wait_for_self_assignment().await;
    let mut stream = outage.reconnect().await;
    assert_eq!(stream.hello.held, [], "the worker holds no leases");
    let chosen = first_claim(&mut stream).await;
    assert_ne!(chosen.unit, 0, "unit 0 was already computed");

    let replica = v1::ReplicaId { job: 1, unit: chosen.unit, number: 3 };
    let leases = vec![lease(replica)];
    stream.send(Out::Claimed(v1::Claimed { job: 1, leases, taken: vec![] })).await;
    let batch = stream.reports().await;
    let report = statement::open(&outage.identity().public_key(), batch).remove(0).unwrap();
    assert_eq!(report.replica, JobId(1).unit(chosen.unit).replica(3));
    let class = report.outcome.class().unwrap();
    let salt = *report.salt.unwrap();
    let manifest = Digest(job.leased.manifest[..].try_into().unwrap());
    let commitment = Commitment::new(manifest, chosen.unit, outage.key(), class, &salt);
    assert_eq!(commitment.result_hash().as_bytes(), &chosen.sealed[..]);
}

#[tokio::test]
async fn unit_taken_by_another_host_is_dropped() {
    let job = Job::with_confidence(HELLO);
    let mut outage = Outage::start(&job).await;
    outage.wait_for_self_assignment().await;
    let mut stream = outage.reconnect().await;
    let chosen = first_claim(&mut stream).await;
    let taken = vec![chosen.unit];
    stream.send(Out::Claimed(v1::Claimed { job: 1, leases: vec![], taken })).await;
    let replica = v1::ReplicaId { job: 1, unit: chosen.unit, number: 1 };
    let leases = v1::Leases { leases: vec![lease(replica)], jobs: vec![job.leased.clone()] };
    stream.send(Out::Leases(leases)).await;
    let report = stream.report().await;
    assert_eq!((report.replica, report.salt.len()), (Some(replica), 0));
}

#[tokio::test]
async fn self_assigned_unit_survives_worker_restart() {
    let job = Job::with_confidence(HELLO);
    let mut outage = Outage::start(&job).await;
    outage.wait_for_self_assignment().await;
    let Outage { dir, mut coordinator, worker } = outage;
    worker.stop(Stop::Now).await.unwrap();
    coordinator.set_unavailable(false);
    // With self-assignment disabled, any claim must come from the spool.
    let config = Config { choose_after: None, ..config(&dir, &coordinator) };
    let worker = Worker::with(config);
    let mut stream = coordinator.accept().await;
    assert_ne!(first_claim(&mut stream).await.unit, 0);
    worker.stop(Stop::Now).await.unwrap();
}

/// In a job with a quorum, colluding hosts could pick the same unit and forge its result.
#[tokio::test]
async fn units_of_quorum_job_are_not_self_assigned() {
    let job = Job::new(HELLO);
    let mut outage = Outage::start(&job).await;
    let mut stream = outage.reconnect().await;
    assert_eq!(stream.hello.claims, []);
    stream.send(job.leases([7])).await;
    assert_eq!(stream.report().await.replica.unwrap().unit, 7);
}

/// All units of an ended job have results, so computing one would be wasted work.
#[tokio::test]
async fn units_of_ended_job_are_not_self_assigned() {
    let job = Job::with_confidence(HELLO);
    let job_ended = Out::Ended(v1::JobEnded { job: 1 });
    let mut outage = Outage::start_after(&job, Some(job_ended)).await;
    let mut stream = outage.reconnect().await;
    assert_eq!(stream.hello.claims, []);
    stream.send(job.leases([7])).await;
    assert_eq!(stream.report().await.replica.unwrap().unit, 7);
}
