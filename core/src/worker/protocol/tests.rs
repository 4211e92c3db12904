//! Tests of event orderings that the simulator and the worker's integration tests rarely produce.

use super::leases::local_grant;
use super::*;
use crate::api::command::Outcome;
use crate::base::digest::Digest;
use crate::base::id::{JobId, ReplicaId};
use crate::base::key::Key;
use crate::base::time::{Span, Timestamp};
use crate::internal::{InboundRecall, LeaseRemoved};
use crate::job::manifest::Manifest;

const NOW: Timestamp = Timestamp(0);

/// Resources without data. A loaded job is represented by the first byte of its manifest's digest.
#[derive(Debug)]
struct FakeResources;

impl Resources for FakeResources {
    type Job = u8;
    type Inputs = ();
    type Blob = ();
    type RawCheckpoint = ();
    type RawOutputs = ();

    fn manifest(_: &u8) -> &Manifest {
        unreachable!("no test chooses units")
    }
}

struct Driver(Protocol<FakeResources>);

impl Driver {
    fn connected() -> Self {
        let key = Key([0; 32]);
        let choose_after = None;
        let config =
            Config { key, slots: 1, checkpoint_upload_bytes_max: 0, choose_after, seed: 0 };
        let mut protocol = Protocol::new(&config, Recovered::default(), NOW);
        protocol.set_conditions(Conditions { network: Network::Allowed, ..Conditions::UNKNOWN });
        let welcome = Welcome { heartbeat: Span::minutes(1), batch_max: 10, takes_back: true };
        protocol.handle(Event::Connected(welcome), NOW);
        Self(protocol)
    }

    fn receive(&mut self, message: Inbound) {
        self.0.handle(Event::Received(message), NOW);
    }

    /// Leases units of job 1.
    fn lease(&mut self, manifest: u8, units: &[u32]) {
        let job = JobDescription::unsigned(JobId(1), Digest([manifest; 32]));
        let leases = units.iter().map(|unit| local_grant(replica(*unit))).collect();
        self.receive(Inbound::Leases { jobs: vec![job], leases });
    }

    fn next_task(&mut self) -> Option<(TaskId, Task<FakeResources>)> {
        let mut actions = std::iter::from_fn(|| self.0.poll_action(NOW));
        actions
            .find_map(|it| if let Action::Spawn(id, task) = it { Some((id, task)) } else { None })
    }

    fn succeed(&mut self, (id, task): (TaskId, Task<FakeResources>)) {
        let output = if let Task::LoadJob(job) = &task {
            TaskOutput::Job(job.manifest.0[0])
        } else if let Task::StoreOutputs(replica, ..) = task {
            TaskOutput::Report(Report::new(replica, Outcome::Aborted), Vec::new())
        } else {
            TaskOutput::Inputs { inputs: (), resumes: false }
        };
        self.0.handle(Event::Finished(id, Ok(output)), NOW);
    }

    fn run_tasks(&mut self) {
        while let Some(task) = self.next_task() {
            self.succeed(task);
        }
    }

    /// The unit and the job of each run that can start.
    fn start_runs(&mut self) -> Vec<(u32, u8)> {
        let runs = std::iter::from_fn(|| self.0.start_run());
        runs.map(|run| (run.grant.lease.replica.unit.index, run.job)).collect()
    }

    fn reported(&mut self) -> Vec<(u32, Outcome)> {
        let Some(Outbound::Reports { reports, .. }) = self.0.poll_message(NOW) else {
            return Vec::new();
        };
        reports.into_iter().map(|report| (report.replica.unit.index, report.outcome)).collect()
    }
}

fn replica(unit: u32) -> ReplicaId {
    JobId(1).unit(unit).replica(0)
}

#[test]
fn leases_run_once_in_order_unless_aborted_or_returned() {
    let mut driver = Driver::connected();
    driver.lease(7, &[3, 0, 1, 2, 3]);
    driver.run_tasks();
    driver.receive(Inbound::Abort(vec![replica(0)]));
    driver.receive(InboundRecall(vec![replica(1)]));
    assert_eq!(driver.start_runs(), [(3, 7), (2, 7)]);
    assert_eq!(driver.reported(), [(1, Outcome::Returned)]);
    assert_eq!((driver.0.leases().open(), driver.0.leases().ended()), (2, 1));
}

#[test]
fn lease_that_is_returned_while_it_is_fetched_stays_returned() {
    let mut driver = Driver::connected();
    driver.lease(7, &[0]);
    let load = driver.next_task().unwrap();
    driver.succeed(load);
    let fetch = driver.next_task().unwrap();
    driver.receive(InboundRecall(vec![replica(0)]));
    driver.succeed(fetch);
    assert_eq!(driver.start_runs(), []);
}

#[test]
fn late_result_of_a_replaced_job_is_ignored() {
    let mut driver = Driver::connected();
    driver.lease(7, &[0]);
    let stale = driver.next_task().unwrap();
    driver.lease(8, &[0]);
    let load = driver.next_task().unwrap();
    driver.succeed(load);
    driver.succeed(stale);
    driver.run_tasks();
    assert_eq!(driver.start_runs(), [(0, 8)]);
}

#[test]
fn failed_download_is_retried_after_the_backoff() {
    let mut driver = Driver::connected();
    driver.lease(7, &[0]);
    let (id, _) = driver.next_task().unwrap();
    let failure = Failure::new(FailureKind::Transient, &"reset");
    driver.0.handle(Event::Finished(id, Err(failure)), NOW);
    assert!(driver.next_task().is_none());
    let retry_at = driver.0.next_timeout(NOW).unwrap();
    assert!(matches!(driver.0.poll_action(retry_at), Some(Action::Spawn(_, Task::LoadJob(_)))));
}

#[test]
fn report_waits_for_sync_and_job_is_removed_with_its_last_lease() {
    let mut driver = Driver::connected();
    driver.lease(7, &[0]);
    driver.run_tasks();
    driver.start_runs();
    driver.0.handle(Event::Run(replica(0), RunEvent::Finished(())), NOW);
    driver.run_tasks();
    // The spool changes are the job (1), the lease (2) and the report (3).
    driver.0.handle(Event::Synced(2), NOW);
    assert_eq!(driver.reported(), []);
    driver.0.handle(Event::Synced(3), NOW);
    assert_eq!(driver.reported(), [(0, Outcome::Aborted)]);
    driver.receive(Inbound::Acknowledged { batch: 1, refused: Vec::new() });
    let actions = std::iter::from_fn(|| driver.0.poll_action(NOW));
    let changes =
        actions.filter_map(|it| if let Action::Persist(it) = it { Some(it) } else { None });
    assert_eq!(Vec::from_iter(changes), [LeaseRemoved(replica(0)), Change::JobLeft(JobId(1))]);
}

#[test]
fn job_is_unloaded_when_it_ends() {
    let mut driver = Driver::connected();
    for has_ended in [false, true, false] {
        if has_ended {
            driver.receive(Inbound::JobEnded(JobId(1)));
        }
        let is_new = driver.0.jobs().description(JobId(1)).is_none();
        driver.lease(7, &[0]);
        let task = driver.next_task().unwrap();
        assert_eq!(matches!(task.1, Task::LoadJob(_)), is_new || has_ended);
        driver.succeed(task);
        driver.receive(Inbound::Abort(vec![replica(0)]));
    }
}
