//! Units that read other units: release, failure, retraction, temporary outputs and locality.

mod study;

use manyhands_core::account::quota::Change;
use manyhands_core::api::command::{
    Cancel, Command, DefineWorkflow, Delete, Outcome, ReplicaReport,
};
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::Reply;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{JobId, UnitId};
use manyhands_core::base::limits::UPDATE_READS;
use manyhands_core::base::time::Span;
use manyhands_core::internal::{SetQuota, SetQuotaCommand};
use manyhands_core::job::JobState;
use manyhands_core::job::manifest::dependency::AxisMatch;
use manyhands_core::job::policy::Policy;
use manyhands_core::job::retention::{Action, Retention};
use manyhands_core::query::Subject;
use manyhands_core::store::Store as _;
use manyhands_core::unit::UnitState;
use manyhands_core::unit::replica::{Output, Usage};
use rand_chacha::ChaCha8Rng;
use rand_core::{Rng as _, SeedableRng as _};

use self::study::{RUN, START, SUM, Study, axis, dependency_on, submit};
use crate::scenarios::grid::{Grid, SCIENTIST, app_error, confidence_policy, quorum_of, success};

fn no_tampering(_: UnitId) -> Option<Outcome> {
    None
}

fn lie_about(unit: UnitId) -> impl Fn(UnitId) -> Option<Outcome> {
    move |it| (it == unit).then(|| success("lie"))
}

fn assert_correct(study: &Study) {
    assert_eq!(study.result(SUM.unit(0)), Some(study.expected()));
    for job in [START, RUN, SUM].map(|job| study.grid.job_row(job)) {
        assert!(job.is_complete(), "{job:?}");
    }
}

fn why(study: &Study, unit: UnitId) -> String {
    study.grid.why(Subject::Unit(unit))
}

fn mark_temporary(study: &mut Study) {
    let stages = [(START, "answer"), (RUN, "answer"), (SUM, "answer")];
    let stages = stages.map(|(job, name)| (job, vec![name.to_owned()])).to_vec();
    let reply = study.grid.send(Command::DefineWorkflow(DefineWorkflow {
        by: SCIENTIST,
        stages,
        name: None,
    }));
    assert_eq!(reply, Reply::WorkflowDefined(SUM));
}

fn discard(study: &mut Study) {
    for job in [START, RUN, SUM] {
        study.grid.send(Command::Discard(job));
    }
}

#[test]
fn stage_is_closed_to_browsers_if_a_stage_that_it_reads_is() {
    let stages = |first: Policy, allows_browsers| {
        let Command::Submit(mut start) = submit("start", Vec::new(), Vec::new(), first) else {
            panic!()
        };
        start.manifest = start.manifest.with_browsers(allows_browsers);
        let next = |name, source| {
            submit(name, Vec::new(), vec![dependency_on(source, Vec::new(), false)], quorum_of(2))
        };
        [Command::Submit(start), next("run", "start"), next("sum", "run")]
    };
    let open = |grid: &mut Grid, stages: [Command; 3]| {
        for stage in stages {
            assert!(matches!(grid.send(stage), Reply::Submitted { .. }));
        }
        [START, RUN, SUM].map(|job| grid.job_row(job).admits_browser(true))
    };
    for (first, allows_browsers) in
        [(quorum_of(2), false), (quorum_of(1), true), (confidence_policy(), true)]
    {
        let mut grid = Grid::new();
        let _volunteers = [grid.host(), grid.host()];
        assert_eq!(open(&mut grid, stages(first, allows_browsers)), [false; 3]);
    }
    let mut grid = Grid::new();
    assert_eq!(open(&mut grid, stages(quorum_of(2), true)), [true; 3]);
    let [start, ..] = stages(quorum_of(2), false);
    grid.send(start);
    assert!(!grid.job_row(SUM).admits_browser(true), "closing a job closes its readers");
    assert_eq!(open(&mut grid, stages(quorum_of(2), true)), [false; 3], "it is never reopened");
}

#[test]
fn unit_is_released_when_its_predecessor_is_done() {
    let mut study = Study::new(3, 4);
    let [old, hosts] = [[study.grid.host(), study.grid.host()], study.hosts()];
    assert_eq!(study.grid.store.units(RUN, 0, 99).unwrap(), []);
    assert_eq!(why(&study, RUN.unit(1)), "unit 2/1 is waiting for the result of unit 1/1");
    old.iter().for_each(|host| {
        let lease = study.grid.lease_one(*host);
        let outcome = study.honest(&lease);
        study.grid.send_report(*host, ReplicaReport::unsigned(lease.replica, outcome));
    });
    study.settle();
    let rows = study.grid.store.units(RUN, 0, 99).unwrap();
    assert_eq!(
        rows.iter().map(|it| (it.id.index, it.state.clone())).collect::<Vec<_>>(),
        [(0, UnitState::Released)]
    );
    study.run(&old, no_tampering);
    assert!(
        study.computed.iter().all(|unit| unit.job == START),
        "old workers get no dependent unit"
    );
    study.run(&hosts, no_tampering);
    assert_correct(&study);
    assert_eq!(study.computed.len(), 2 * (3 + 12 + 1));
}

#[test]
fn colluders_in_generation_3_caught_after_generation_20_change_nothing() {
    let mut study = Study::new(2, 20);
    let pair = study.hosts::<2>();
    let honest = study.hosts::<2>();
    let lie = RUN.unit(2 * 2);
    while study.result(lie).is_none() {
        study.round(&pair, lie_about(lie));
    }
    study.run(&honest, no_tampering);
    assert!(study.result(SUM.unit(0)).is_some_and(|sum| sum != study.expected()));
    let credit = study.grid.host_row(honest[0]).credit;
    study.catch(pair[0], honest);
    study.computed.clear();
    while study.round(&honest, no_tampering) > 0 || study.result(SUM.unit(0)).is_none() {
        study.grid.restart();
    }
    study.run(&honest, no_tampering);
    assert_correct(&study);
    assert!(study.grid.host_row(pair[1]).is_suspended());
    assert!(!study.computed.contains(&RUN.unit(39)), "the other trajectory is kept");
    let host = study.grid.host_row(honest[0]);
    assert!(host.credit > credit && host.counters.invalid == 0 && host.epoch() == 0);
    let paid = study.grid.unit_row(RUN.unit(38)).replicas.iter().filter(|it| it.is_paid).count();
    assert_eq!(paid, 4, "both rounds keep their credit");
}

#[test]
fn confirmed_result_keeps_its_descendants() {
    let mut study = Study::new(1, 5);
    let [faulty] = study.hosts();
    let honest = study.hosts::<2>();
    (0..2).for_each(|_| _ = study.round(&[faulty, honest[0]], no_tampering));
    study.run(&honest, no_tampering);
    study.catch(faulty, honest);
    study.computed.clear();
    study.run(&honest, no_tampering);
    assert_correct(&study);
    assert_eq!(study.computed, [START.unit(0), RUN.unit(0)]);
}

#[test]
fn removed_output_that_comes_back_with_other_bytes_is_not_passed_on() {
    let mut study = Study::new(1, 2);
    let [first, hosts] = [(); 2].map(|()| study.hosts::<2>());
    mark_temporary(&mut study);
    study.run(&first, no_tampering);
    discard(&mut study);
    let result = |study: &Study| study.grid.unit_row(START.unit(0)).canonical().unwrap().class();
    let before = result(&study);
    let reader = dependency_on("run", vec![AxisMatch::At { position: 1, length: 2 }], false);
    let reply = study.grid.send(submit("new", Vec::new(), vec![reader], quorum_of(2)));
    let Reply::Submitted { job, .. } = reply else { panic!("{reply:?}") };
    study.run(&hosts, lie_about(START.unit(0)));
    assert_correct(&study);
    assert_eq!(result(&study), before);
    assert!(study.grid.warnings(START).contains("computed again with other bytes"));
    assert!(why(&study, job.unit(0)).contains("--fresh"), "{}", why(&study, job.unit(0)));
    assert!(hosts.iter().all(|host| study.grid.host_row(*host).counters.invalid == 0));

    let honest = study.hosts::<2>();
    study.catch(hosts[0], honest);
    study.run(&honest, no_tampering);
    assert!(study.grid.job_row(job).is_complete(), "the other bytes were a lie");
}

#[test]
fn failure_names_its_origin_in_all_descendants_and_a_retry_revives_them() {
    let mut study = Study::new(2, 3);
    let hosts = study.hosts::<2>();
    study.run(&hosts, |unit| (unit == RUN.unit(1)).then(|| app_error("no luck")));
    let counts = study.grid.job_row(RUN).counts;
    assert_eq!((counts.done, counts.failed), (3, 3));
    for unit in [RUN.unit(5), SUM.unit(0)] {
        assert!(
            why(&study, unit)
                .ends_with("it depends on unit 2/1, which failed: the program failed: no luck")
        );
    }
    study.grid.retry(RUN);
    study.run(&hosts, no_tampering);
    assert_correct(&study);
}

#[test]
fn missing_output_is_named() {
    let mut study = Study::new(1, 2);
    let hosts = study.hosts::<2>();
    let misspelt = Outcome::Success {
        outputs: vec![Output::inline("anwser", vec![1])],
        usage: Usage::default(),
    };
    study.run(&hosts, |_| Some(misspelt.clone()));
    let why = why(&study, SUM.unit(0));
    assert!(
        why.ends_with("`answer` of unit 1/0, which did not write that file; it wrote `anwser`"),
        "{why}"
    );
}

#[test]
fn readers_of_a_cancelled_job_fail_and_resume_with_it() {
    let mut study = Study::new(2, 2);
    let hosts = study.hosts::<2>();
    study.grid.cancel(START);
    study.run(&hosts, no_tampering);
    assert_eq!(study.grid.job_row(SUM).state, JobState::Finished);
    assert!(why(&study, SUM.unit(0)).contains("job 1, which was cancelled"));
    study.grid.retry(START);
    study.run(&hosts, no_tampering);
    assert_correct(&study);
}

#[test]
fn job_that_is_read_is_neither_deleted_nor_expired() {
    let mut study = Study::new(1, 2);
    let hosts = study.hosts::<2>();
    study.run(&hosts, no_tampering);
    let jobs = study.grid.store.jobs(None, None, 9).unwrap();
    let plan = Retention { span: Some(Span::ZERO), bytes_max: Some(0) }.plan(
        &jobs,
        Span::ZERO,
        study.grid.now,
    );
    assert_eq!(plan, [(SUM, Action::Announce(Some(study.grid.now)))]);
    let mut delete = |job| study.grid.send(Command::Delete(Delete { job, by: SCIENTIST }));
    assert_eq!(delete(RUN), Reply::Refused(Refusal::Needed { job: RUN, by: SUM }));
    assert_eq!(
        [SUM, RUN, START].map(&mut delete),
        [Reply::Deleted, Reply::Deleted, Reply::Deleted]
    );
    let late =
        submit("late", Vec::new(), vec![dependency_on("sum", Vec::new(), false)], quorum_of(2));
    assert_eq!(study.grid.send(late), Reply::Refused(Refusal::UnknownSource(Digest::of(b"sum"))));
}

#[test]
fn outvoted_host_is_cleared_although_its_units_are_not_judged_again() {
    for is_cancelled_first in [true, false] {
        let mut study = Study::new(3, 2);
        let [victim] = study.hosts::<1>();
        let pair = study.hosts::<2>();
        let honest = study.hosts::<2>();
        study.round(&honest, no_tampering);
        study.round(&[victim], no_tampering);
        study.round(&pair, |_| Some(success("lie")));
        assert!(study.grid.host_row(victim).is_suspended());
        let cancel = |study: &mut Study| {
            study.grid.send(Command::Cancel(Cancel { job: RUN, by: SCIENTIST }));
            study.settle();
        };
        if is_cancelled_first {
            cancel(&mut study);
        }
        study.catch(pair[0], honest);
        study.settle();
        cancel(&mut study);
        let victim = study.grid.host_row(victim);
        let liar = study.grid.host_row(pair[0]);
        assert_eq!((victim.is_suspended(), victim.counters.invalid), (false, 0));
        assert!(liar.is_suspended());
    }
}

#[test]
fn discarded_outputs_are_recomputed_for_a_retraction_and_for_a_new_reader() {
    let mut study = Study::new(1, 4);
    let pair = study.hosts::<2>();
    let honest = study.hosts::<2>();
    let lie = RUN.unit(2);
    mark_temporary(&mut study);
    study.round(&honest, no_tampering);
    discard(&mut study);
    assert!(study.result(START.unit(0)).is_some(), "a later stage needs it");
    study.round(&honest, no_tampering);
    assert_eq!(study.result(START.unit(0)), None, "its only reader is done");
    study.round(&honest, no_tampering);
    study.round(&pair, lie_about(lie));
    study.run(&honest, no_tampering);
    discard(&mut study);
    assert_eq!([START.unit(0), RUN.unit(3)].map(|it| study.result(it)), [None, None]);
    assert_eq!(
        (study.grid.job_row(RUN).stored_bytes, study.result(SUM.unit(0)).is_some()),
        (0, true)
    );
    study.catch(pair[0], honest);
    study.run(&honest, no_tampering);
    assert_correct(&study);

    discard(&mut study);
    study.computed.clear();
    let second = dependency_on("run", vec![AxisMatch::At { position: 1, length: 4 }], false);
    let Reply::Submitted { job, .. } =
        study.grid.send(submit("new", Vec::new(), vec![second], quorum_of(2)))
    else {
        panic!()
    };
    study.run(&honest, no_tampering);
    study.computed.dedup();
    assert_eq!(study.computed, [START.unit(0), RUN.unit(0), RUN.unit(1), job.unit(0)]);
    assert_correct(&study);
}

#[test]
fn large_fan_out_is_released_in_batches_across_a_restart() {
    let mut study = Study::new(1, 1);
    let hosts = study.hosts::<2>();
    let units = 5_000;
    let wide = submit(
        "wide",
        vec![axis("n", units)],
        vec![dependency_on("start", vec![AxisMatch::At { position: 0, length: 1 }], false)],
        quorum_of(2),
    );
    study.grid.send(wide);
    study.settle();
    hosts.iter().for_each(|host| _ = study.grid.compute(*host, "x"));
    study.grid.assimilate();
    let released =
        |study: &Study| study.grid.store.units_released(JobId(4), usize::MAX).unwrap().len();
    assert!((1..=UPDATE_READS).contains(&released(&study)));
    study.grid.restart();
    study.settle();
    assert_eq!(released(&study), units as usize);
}

#[test]
fn only_the_first_replica_goes_to_a_host_that_has_the_input() {
    let mut study = Study::new(2, 1);
    let ([a, b], [c, d]) = (study.hosts(), study.hosts());
    for host in [a, b, c, d] {
        let replica = study.grid.lease_one(host).replica;
        let outputs =
            vec![Output::blob("answer", Digest::of(&replica.unit.index.to_le_bytes()), 1 << 20)];
        study.grid.send_report(
            host,
            ReplicaReport::unsigned(replica, Outcome::Success { outputs, usage: Usage::default() }),
        );
    }
    study.settle();
    let units = [c, a, d, b].map(|host| study.grid.lease_one(host).replica.unit.index);
    assert_eq!(units, [1, 1, 0, 0]);
}

#[test]
fn quota_of_units_holds_and_lets_the_workflow_finish() {
    let mut study = Study::new(3, 2);
    let hosts = study.hosts::<2>();
    study.grid.send(SetQuotaCommand(SetQuota {
        scientist: SCIENTIST,
        changes: vec![Change::UnitsMax(Some(1))],
    }));
    for _ in 0..10 {
        assert_eq!(study.round(&hosts, no_tampering), 2);
    }
    assert_correct(&study);
}

/// The test grid checks the invariants after every command.
#[test]
fn any_sequence_of_lies_suspensions_cancels_and_restarts_gives_the_honest_result() {
    for seed in 0..150 {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        let mut below = move |bound: u32| rng.next_u32() % bound;
        let mut study = Study::new(1 + below(3), 1 + below(4));
        let pair = study.hosts::<2>();
        let honest = study.hosts::<3>();
        mark_temporary(&mut study);
        let mut held = Vec::new();
        let caught_at = below(40);
        for step in 0..50 {
            let job = JobId(1 + u64::from(below(3)));
            let host = honest[below(2) as usize];
            match below(12) {
                _ if step == caught_at => {
                    let fresh = study.hosts();
                    study.catch(pair[0], fresh);
                }
                0 => drop(study.grid.cancel(job)),
                1 | 2 => _ = study.grid.retry(job),
                3 => study.grid.restart(),
                4 => discard(&mut study),
                5 => {
                    for lease in study.grid.request(honest[2], 2).leases {
                        held.push((lease.replica, study.honest(&lease)));
                    }
                }
                6 => held.drain(..).for_each(|(replica, outcome)| {
                    drop(
                        study
                            .grid
                            .send_report(honest[2], ReplicaReport::unsigned(replica, outcome)),
                    );
                }),
                7 | 8 if step < caught_at => _ = study.round(&pair, lie_about(job.unit(below(4)))),
                9 => _ = study.round(&[host], no_tampering),
                _ => _ = study.round(&honest[..2], no_tampering),
            }
        }
        study.grid.wait(Span::minutes(11));
        let spare = study.hosts::<2>();
        for _ in 0..3 {
            [START, RUN, SUM].iter().for_each(|job| _ = study.grid.retry(*job));
            study.run(&[&honest[..], &spare].concat(), no_tampering);
        }
        let reason = why(&study, SUM.unit(0));
        assert_eq!(study.result(SUM.unit(0)), Some(study.expected()), "seed {seed}: {reason}");
        assert_correct(&study);
    }
}

#[test]
fn earlier_stage_goes_before_the_units_that_it_has_released() {
    let mut study = Study::new(12, 4);
    let hosts: [_; 2] = study.hosts();
    study.round(&hosts, no_tampering);
    assert_eq!(study.grid.store.units_released(RUN, 99).unwrap().len(), 8);
    let jobs: Vec<JobId> =
        (0..5).map(|_| study.grid.lease_one(hosts[0]).replica.unit.job).collect();
    assert_eq!(jobs, [START, START, START, START, RUN]);
}
