//! Property tests with random command sequences: duplicate, late and false reports, unknown ids,
//! erased hosts and restarts. Invariants must always hold, and all jobs must end once faults stop.

use std::collections::BTreeMap;

use manyhands_core::api::command::{
    Cancel, Command, Forget, Outcome, Renew, Renewal, ReplicaReport, Report, SetCode,
};
use manyhands_core::api::reply::{Leased, Reply};
use manyhands_core::api::settings::Settings;
use manyhands_core::base::address_block::AddressBlock;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, JobId, ReplicaId};
use manyhands_core::base::time::Span;
use manyhands_core::host::lease::Replay;
use manyhands_core::host::volunteer::CodeKind;
use manyhands_core::internal::{AccountAction, ChangeAccount, ConnectCommand, DisconnectCommand};
use manyhands_core::job::policy::Policy;
use manyhands_core::schedule::host_tracker::Presence;
use manyhands_core::store::Store as _;
use manyhands_core::trust::{Confidence, Plan};
use manyhands_core::unit::replica::{CheckpointRef, Usage};
use proptest::prelude::*;

use crate::scenarios::grid::{
    Grid, SCIENTIST, app_error, checkpoint, host_error, retry_command, success, success_with,
};

/// The weakest confidence: 10 results to end probation, 1 audit, and a lead of 2 votes.
const CONFIDENCE: Confidence =
    Confidence { error_ppb: 100_000_000, hostile_ppm: 100_000, colluding_ppm: 20_000 };

/// A random event. Indexes wrap around, so that every value is valid, also after shrinking.
#[derive(Clone, Copy, Debug)]
enum Step {
    Enrol { volunteer: u8 },
    Move { host: u8, to: u8 },
    Submit { units: u8, quorum: u8, tries: u8, priority: u8, has_confidence: bool },
    Request { host: u8, count: u8 },
    Report { host: u8, lease: u8, outcome: u8, times: u8 },
    ReportAnything { host: u8, job: u8, unit: u8, replica: u8 },
    ReportAll { host: u8 },
    Renew { host: u8, lease: u8, step: u8 },
    Wait { seconds: u16 },
    Assimilate,
    Cancel { job: u8 },
    Retry { job: u8 },
    Forget { host: u8 },
    Merge { from: u8, into: u8 },
    Connect { host: u8, slots: u8 },
    Disconnect { host: u8 },
    Restart,
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        2 => any::<u8>().prop_map(|volunteer| Step::Enrol { volunteer }),
        1 => any::<(u8, u8)>().prop_map(|(host, to)| Step::Move { host, to }),
        2 => (1..12_u8, 1..4_u8, 0..4_u8, 0..2_u8, any::<bool>()).prop_map(
            |(units, quorum, tries, priority, has_confidence)| {
                Step::Submit { units, quorum, tries, priority, has_confidence }
            },
        ),
        12 => (any::<u8>(), 1..6_u8).prop_map(|(host, count)| Step::Request { host, count }),
        12 => (any::<u8>(), any::<u8>(), any::<u8>(), 1..3_u8).prop_map(
            |(host, lease, outcome, times)| Step::Report { host, lease, outcome, times }
        ),
        2 => (any::<u8>(), 0..4_u8, 0..12_u8, 0..6_u8).prop_map(|(host, job, unit, replica)| {
            Step::ReportAnything { host, job, unit, replica }
        }),
        3 => any::<u8>().prop_map(|host| Step::ReportAll { host }),
        4 => (any::<u8>(), any::<u8>(), any::<u8>()).prop_map(|(host, lease, step)| {
            Step::Renew { host, lease, step }
        }),
        4 => (0..1_500_u16).prop_map(|seconds| Step::Wait { seconds }),
        3 => Just(Step::Assimilate),
        1 => any::<u8>().prop_map(|job| Step::Cancel { job }),
        2 => any::<u8>().prop_map(|job| Step::Retry { job }),
        1 => (any::<u8>(), 0..4_u8).prop_map(|(host, slots)| Step::Connect { host, slots }),
        1 => any::<u8>().prop_map(|host| Step::Disconnect { host }),
        1 => Just(Step::Restart),
    ]
}

/// Like [`step`], but sometimes erases a host.
fn step_with_erasure() -> impl Strategy<Value = Step> {
    prop_oneof![
        16 => step(),
        1 => any::<u8>().prop_map(|host| Step::Forget { host }),
    ]
}

/// Like [`step_with_erasure`], but sometimes merges accounts.
fn step_with_merges() -> impl Strategy<Value = Step> {
    prop_oneof![
        12 => step_with_erasure(),
        1 => any::<(u8, u8)>().prop_map(|(from, into)| Step::Merge { from, into }),
    ]
}

struct World {
    grid: Grid,
    hosts: Vec<HostId>,
    trusted: usize,
    jobs: Vec<JobId>,
    /// Every lease ever granted, which allows late and repeated reports.
    leases: Vec<(HostId, ReplicaId)>,
    /// The leases that replay part of a run for a dispute.
    replays: BTreeMap<ReplicaId, Replay>,
}

impl World {
    /// `trusted` hosts start as trusted. `invalid_max` invalid results suspend a host.
    fn new(invalid_max: u32, trusted: u32) -> Self {
        let settings = Settings { open_enrolment: true, invalid_max, ..Settings::default() };
        let mut grid = Grid::with(settings);
        let hosts: Vec<HostId> = (0..trusted).map(|_| grid.trusted_host(50)).collect();
        Self {
            grid,
            trusted: hosts.len(),
            hosts,
            jobs: Vec::new(),
            leases: Vec::new(),
            replays: BTreeMap::new(),
        }
    }

    /// Takes all steps, then lets every job end.
    fn play(mut self, steps: Vec<Step>) {
        steps.into_iter().for_each(|step| self.take(step));
        self.finish();
    }

    fn take(&mut self, step: Step) {
        match step {
            Step::Enrol { volunteer } => self.enrol(volunteer),
            Step::Move { host, to } => self.move_to(host, to),
            Step::Submit { units, quorum, tries, priority, has_confidence } => {
                let replicas_max = quorum + tries;
                let confidence = has_confidence.then_some(CONFIDENCE);
                let policy =
                    Policy { confidence, quorum, replicas_max, priority, ..Policy::default() };
                self.jobs.extend(self.grid.try_job(units.into(), policy));
            }
            Step::Request { host, count } => self.request(host, count.into()),
            Step::Report { host, lease, outcome, times } => {
                let leases = self.leases_of(host);
                let Some((host, replica)) = pick(&leases, lease) else { return };
                for _ in 0..times {
                    let outcome = self.outcome_of(outcome, replica);
                    self.report(host, replica, outcome);
                }
            }
            Step::ReportAnything { host, job, unit, replica } => {
                let replica = JobId(job.into()).unit(unit.into()).replica(replica.into());
                let host = HostId(host.into());
                let reports = vec![ReplicaReport::unsigned(replica, success("x"))];
                self.grid.send(Command::Report(Report { host, reports }));
            }
            Step::ReportAll { host } => self.report_all(host),
            Step::Renew { host, lease, step } => {
                let leases = self.leases_of(host);
                let Some((host, replica)) = pick(&leases, lease) else { return };
                let checkpoint = (step > 50).then(|| checkpoint(step.into()));
                let renewals = vec![Renewal { replica, progress_ppm: 500_000, checkpoint }];
                self.grid.send(Command::Renew(Renew { host, renewals }));
            }
            Step::Wait { seconds } => self.grid.wait(Span::seconds(seconds.into())),
            Step::Assimilate => drop(self.grid.assimilate()),
            Step::Cancel { job } => {
                let job = pick(&self.jobs, job).unwrap_or(JobId(9));
                self.grid.send(Command::Cancel(Cancel { job, by: SCIENTIST }));
            }
            Step::Retry { job } => {
                let job = pick(&self.jobs, job).unwrap_or(JobId(9));
                self.grid.send(retry_command(job, SCIENTIST));
            }
            Step::Forget { host } => {
                let Some(host) = pick(&self.hosts, host) else { return };
                let key = self.grid.host_row(host).key;
                self.grid.send(Command::Forget(Forget { key }));
            }
            Step::Merge { from, into } => self.merge(from, into),
            Step::Connect { host, slots } => {
                let Some(host) = pick(&self.hosts, host) else { return };
                let supports_recall = slots > 1;
                let slots = slots.into();
                self.grid.send(ConnectCommand(Presence {
                    host,
                    slots,
                    gives_back: supports_recall,
                    cores: slots,
                }));
            }
            Step::Disconnect { host } => {
                let Some(host) = pick(&self.hosts, host) else { return };
                self.grid.send(DisconnectCommand(host));
            }
            Step::Restart => self.grid.restart(),
        }
    }

    /// Ignores the reply, since the host may have been erased.
    fn report(&mut self, host: HostId, replica: ReplicaId, outcome: Outcome) {
        let reports = vec![ReplicaReport::unsigned(replica, outcome)];
        self.grid.send(Command::Report(Report { host, reports }));
    }

    fn enrol(&mut self, volunteer: u8) {
        let host = match volunteer % 4 {
            0 => self.grid.volunteer_host("alice"),
            1 => self.grid.volunteer_host("bob"),
            _ => self.grid.host(),
        };
        self.hosts.push(host);
    }

    /// Links a new host to one account, and merges another account into it. Both may be refused.
    fn merge(&mut self, from: u8, into: u8) {
        let Some((from, into)) = pick(&self.hosts, from).zip(pick(&self.hosts, into)) else {
            return;
        };
        let owner = self.grid.store.volunteer(self.grid.host_row(from).owner()).unwrap();
        let [from, by] = [from, into].map(|host| self.grid.host_row(host).key);
        let kind = CodeKind::Recovery;
        let code = Digest(by.0);
        self.grid.send(Command::SetCode(SetCode { by, kind, code: Some(code), invite: None }));
        let enrol = self.grid.enrolment(Some(code));
        if let Reply::Enrolled { host, .. } = self.grid.send(Command::Enrol(enrol)) {
            self.hosts.push(host);
        }
        let (recovery, action) = (owner.unwrap().recovery, AccountAction::Merge(code));
        self.grid.send(Command::ChangeAccount(ChangeAccount { by: Some(from), recovery, action }));
    }

    /// Moves a host to a public address block or to the operator's network.
    fn move_to(&mut self, host: u8, to: u8) {
        let Some(host) = pick(&self.hosts, host) else { return };
        match to % 4 {
            0 => self.grid.blocks.remove(&host),
            block => self.grid.blocks.insert(host, AddressBlock::V4([203, 0, block])),
        };
    }

    fn request(&mut self, host: u8, count: u16) {
        let host = pick(&self.hosts, host).unwrap_or(HostId(99));
        if let Reply::Leased(leased) = self.grid.send(self.grid.request_command(host, count)) {
            self.record_leases(host, &leased);
        }
    }

    fn record_leases(&mut self, host: HostId, leased: &Leased) {
        self.leases.extend(leased.leases.iter().map(|lease| (host, lease.replica)));
        let replays = leased.leases.iter();
        self.replays.extend(replays.filter_map(|lease| Some((lease.replica, lease.replay?))));
    }

    /// The outcome to report. For a replay, it is usually a correct or forged intermediate state.
    fn outcome_of(&self, number: u8, replica: ReplicaId) -> Outcome {
        match self.replays.get(&replica) {
            Some(replay) if !number.is_multiple_of(4) => {
                let is_lie = matches!(outcome_of(number, replica), Outcome::AppError { .. })
                    || outcome_of(number, replica) == lie();
                replayed(*replay, is_lie)
            }
            Some(_) | None => outcome_of(number, replica),
        }
    }

    /// Reports all of the host's past leases in one batch, with some duplicates.
    fn report_all(&mut self, host: u8) {
        let mut leases = self.leases_of(host);
        let Some((host, _)) = leases.first().copied() else { return };
        leases.extend_from_within(..leases.len() / 2);
        let reports =
            leases.iter().take(100).map(|(_, replica)| ReplicaReport::unsigned(*replica, truth()));
        self.grid.send(Command::Report(Report { host, reports: reports.collect() }));
    }

    fn leases_of(&self, host: u8) -> Vec<(HostId, ReplicaId)> {
        let host = pick(&self.hosts, host);
        self.leases.iter().filter(|(holder, _)| Some(*holder) == host).copied().collect()
    }

    fn request_and_answer(&mut self, host: HostId) {
        let reply = self.grid.send(self.grid.request_command(host, 100));
        // Founders may have been suspended or erased.
        let Reply::Leased(leased) = reply else { return };
        for lease in leased.leases {
            let outcome = match lease.replay {
                Some(replay) if replay.until_step < STEPS => replayed(replay, false),
                Some(_) | None => truth(),
            };
            self.grid.report(host, lease.replica, outcome);
        }
    }

    /// Lets honest hosts compute promptly, and asserts that every job ends.
    fn finish(mut self) {
        let trusted = self.hosts[..self.trusted].iter().copied();
        let mut hosts: Vec<HostId> = trusted.collect();
        hosts.extend((0..12).map(|_| self.grid.host()));
        for _ in 0..200 {
            self.grid.assimilate();
            if self.jobs.iter().all(|job| self.grid.job_row(*job).is_ended()) {
                self.grid.take_effects();
                return;
            }
            for host in &hosts {
                self.request_and_answer(*host);
            }
            self.grid.wait(Span::minutes(11));
        }
        let open = self.jobs.iter().find(|job| !self.grid.job_row(**job).is_ended());
        panic!("{open:?} never ends: {:?}", open.map(|job| self.grid.job_row(*job)));
    }
}

const STEPS: u64 = 100;

fn step_success(text: &str) -> Outcome {
    success_with(text, Usage { work: 1_000_000_000, steps: STEPS, ..Usage::default() })
}

fn truth() -> Outcome {
    step_success("truth")
}

fn lie() -> Outcome {
    step_success("lie")
}

/// The requested intermediate state, forged if `is_lie`.
fn replayed(replay: Replay, is_lie: bool) -> Outcome {
    let state = checkpoint(replay.until_step + if is_lie { 1 << 20 } else { 0 });
    let state = CheckpointRef { step: replay.until_step, ..state };
    let state_hash = state.state_hash;
    Outcome::Replayed { state_hash, state: replay.keep_state.then_some(state) }
}

fn pick<T: Copy>(from: &[T], at: u8) -> Option<T> {
    from.get(usize::from(at) % from.len().max(1)).copied()
}

/// Usually the correct result; otherwise a shared lie, a unique lie, an error or an abort. A third
/// of the results come from the optimising tier.
fn outcome_of(number: u8, replica: ReplicaId) -> Outcome {
    let mut outcome = match number % 12 {
        0..=6 => truth(),
        7 | 8 => lie(),
        9 => step_success(&format!("lie of {replica}")),
        10 => app_error("it fails"),
        _ if number > 180 => host_error("disk full"),
        _ if number > 90 => Outcome::Returned,
        _ => Outcome::Aborted,
    };
    if let Outcome::Success { usage, .. } | Outcome::AppError { usage, .. } = &mut outcome {
        usage.is_optimised = number / 12 % 3 == 1;
    }
    outcome
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 128, ..ProptestConfig::default() })]

    #[test]
    fn invariants_hold_and_jobs_end_for_any_commands(
        invalid_max in 1..4_u32,
        trusted in prop_oneof![Just(0_u32), Just(Plan::new(&CONFIDENCE).trusted_parties_min() + 2)],
        steps in prop::collection::vec(step(), 1..120),
    ) {
        World::new(invalid_max, trusted).play(steps);
    }

    #[test]
    fn invariants_hold_and_jobs_end_with_erased_hosts(
        invalid_max in 1..4_u32,
        trusted in prop_oneof![Just(0_u32), Just(Plan::new(&CONFIDENCE).trusted_parties_min() + 2)],
        steps in prop::collection::vec(step_with_erasure(), 1..120),
    ) {
        World::new(invalid_max, trusted).play(steps);
    }

    #[test]
    fn invariants_hold_and_jobs_end_with_merged_accounts(
        invalid_max in 1..4_u32,
        trusted in prop_oneof![Just(0_u32), Just(Plan::new(&CONFIDENCE).trusted_parties_min() + 2)],
        steps in prop::collection::vec(step_with_merges(), 1..120),
    ) {
        World::new(invalid_max, trusted).play(steps);
    }

    #[test]
    fn engine_is_deterministic(steps in prop::collection::vec(step(), 1..60)) {
        let [one, other] = [(); 2].map(|()| {
            let mut world = World::new(1, 10);
            steps.iter().for_each(|step| world.take(*step));
            world.grid.take_effects();
            world.grid.store.clone()
        });
        prop_assert!(one == other);
    }
}
