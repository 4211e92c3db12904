//! Runs the engine over the store under test. The store is reopened and the engine recreated for
//! every command, so all state must be persistent.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::Fixture;
use super::rows::{digest, host, invites, key};
use crate::api::command::{
    Admit, Cancel, Command, Enrol, Outcome, ReplicaReport, Report, Request, Submit,
};
use crate::api::effect::Effect;
use crate::api::reply::{LeaseGrant, Reply, Reported};
use crate::api::settings::Settings;
use crate::base::id::{HostId, JobId};
use crate::base::key::Signature;
use crate::base::time::{Span, Timestamp};
use crate::engine::Engine;
use crate::host::availability::AvailabilityForecast;
use crate::job::JobState;
use crate::job::manifest::{AppVersion, Axis, Draft, Manifest, Values};
use crate::job::policy::Policy;
use crate::job::requirement::Kind;
use crate::store::{StoreError, invariant};
use crate::unit::replica::{Output, Usage};

/// Completes one job despite a host that disappears, and cancels another half way.
pub(super) fn compute_a_job(fixture: &mut dyn Fixture) -> Result<(), StoreError> {
    let mut harness = Harness { fixture, now: Timestamp(1_600_000_000_000) };
    let hosts = harness.enrol_participants()?;
    let job = harness.submit("computed")?;
    assert_eq!(harness.lease(hosts[0], 2)?.len(), 2);
    harness.now = harness.now.plus(Span::hours(1));
    harness.execute(Command::Expire)?;
    for host in [hosts[1], hosts[2], hosts[1], hosts[2]] {
        harness.now = harness.now.plus(Span::minutes(5));
        let leases = harness.lease(host, 100)?;
        harness.report(host, &leases)?;
    }
    assert_eq!(harness.state(job)?, Some(JobState::Finished));

    let job = harness.submit("cancelled")?;
    let leases = harness.lease(hosts[0], 3)?;
    harness.report(hosts[0], &leases[..1])?;
    harness.execute(Command::Cancel(Cancel { job, by: key(1) }))?;
    harness.execute(Command::Expire)?;
    assert_eq!(harness.state(job)?, Some(JobState::Cancelled));
    Ok(())
}

struct Harness<'a> {
    fixture: &'a mut dyn Fixture,
    now: Timestamp,
}

impl Harness<'_> {
    /// Runs a command on a new engine, applies its `Assimilate` effects, and checks the invariants.
    fn execute(&mut self, command: Command) -> Result<Reply, StoreError> {
        self.fixture.reopen();
        let store = self.fixture.store();
        let mut engine = Engine::new(Settings::default(), [3; 32]);
        engine.recover(store, self.now)?;
        let (reply, effects) = engine.handle(store, command, self.now)?;
        for effect in effects {
            if let Effect::Assimilate { units } = effect {
                engine.handle(store, Command::Assimilate(units), self.now)?;
            }
        }
        if let Err(violation) = invariant::check(store) {
            panic!("{violation}");
        }
        Ok(reply)
    }

    fn enrol_participants(&mut self) -> Result<Vec<HostId>, StoreError> {
        for mut invite in invites() {
            invite.expires_at = self.now.plus(Span::hours(1));
            self.execute(Command::Invite(invite))?;
        }
        let admit = Admit { key: key(1), name: "Ada".to_owned(), token: digest(62) };
        assert_eq!(self.execute(Command::Admit(admit))?, Reply::Admitted);
        let mut hosts = Vec::new();
        for number in 1..4 {
            let host = host(number, &[]);
            let reply = self.execute(Command::Enrol(Enrol {
                key: host.key,
                nickname: host.nickname,
                block: host.block,
                capabilities: Arc::unwrap_or_clone(host.capabilities),
                token: Some(digest(61)),
                copied_from: None,
            }))?;
            if let Reply::Enrolled { host, .. } = reply {
                hosts.push(host);
            }
        }
        Ok(hosts)
    }

    /// A job of five units, each to be computed twice.
    fn submit(&mut self, name: &str) -> Result<JobId, StoreError> {
        let values = Values::Range { start: 1, end: 5, step: 1 };
        let manifest = Manifest::new(Draft {
            name: name.to_owned(),
            description: String::new(),
            app: AppVersion {
                module: digest(0),
                module_bytes: 100,
                kind: Kind::Command,
                memory_bytes_max: 1 << 20,
                profile: 1,
            },
            args: vec!["{n}".to_owned()],
            env: BTreeMap::new(),
            inputs: Vec::new(),
            stdin: None,
            outputs: Vec::new(),
            axes: vec![Axis { name: "n".to_owned(), values }],
            policy: Policy::default(),
            secret: None,
        });
        let manifest = manifest.unwrap_or_else(|error| panic!("{error}"));
        let digest = crate::base::digest::Digest::of(name.as_bytes());
        let signature = Signature([0; 64]);
        let submit = Submit {
            manifest,
            digest,
            submitter: key(1),
            signature,
            stored_bytes: 100,
            options: Default::default(),
        };
        let reply = self.execute(Command::Submit(Box::new(submit)))?;
        let Reply::Submitted { job, is_new: true } = reply else { panic!("{reply:?}") };
        Ok(job)
    }

    fn lease(&mut self, host: HostId, count: u16) -> Result<Vec<LeaseGrant>, StoreError> {
        let block = self.fixture.store().host(host)?.and_then(|host| host.block);
        let reply = self.execute(Command::Request(Request {
            host,
            count,
            block,
            outlook: AvailabilityForecast::ALWAYS,
        }))?;
        let Reply::Leased(leased) = reply else { panic!("{reply:?}") };
        Ok(leased.leases)
    }

    fn report(&mut self, host: HostId, leases: &[LeaseGrant]) -> Result<(), StoreError> {
        if leases.is_empty() {
            return Ok(());
        }
        let outcome = Outcome::Success {
            outputs: vec![Output::inline("stdout", b"42".to_vec())],
            usage: Usage { cpu_ms: 5, work: 5_000_000, ..Usage::default() },
        };
        let report = |lease: &LeaseGrant| ReplicaReport::unsigned(lease.replica, outcome.clone());
        let reports: Vec<_> = leases.iter().map(report).collect();
        let expected = Reply::Reported(vec![Reported::Accepted; reports.len()]);
        assert_eq!(self.execute(Command::Report(Report { host, reports }))?, expected);
        Ok(())
    }

    fn state(&mut self, job: JobId) -> Result<Option<JobState>, StoreError> {
        Ok(self.fixture.store().job(job)?.map(|job| job.state))
    }
}
