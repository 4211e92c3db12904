//! Tests of records, selections and summaries, on hand-made rows.

use std::sync::Arc;

use proptest::prelude::*;

use super::*;
use crate::base::digest::Digest;
use crate::base::id::{HostId, JobId};
use crate::base::time::{Span, Timestamp};
use crate::job::Job;
use crate::job::manifest::{AppVersion, Axis, Draft, Manifest, Table, Values};
use crate::job::policy::Policy;
use crate::job::requirement::Kind;
use crate::store::conformance::rows as samples;
use crate::unit::logs::Logs;
use crate::unit::replica::{CheckpointRef, Output, Replica, ReplicaState, Usage, Verdict};
use crate::unit::{FailReason, UnitState, WorkUnit};

/// 300 units: `n` from 1 to 100, times a table of three rows.
fn stage() -> Stage {
    let cells = "fast 0.5 slow 10 exact 2e0 ".replace(' ', "\0");
    let table = Table::new(vec!["mode".to_owned(), "dt".to_owned()], cells).unwrap();
    let axis = |name: &str, values| Axis { name: name.to_owned(), values };
    let (module, kind) = (Digest::of(b"m"), Kind::Command);
    let manifest = Manifest::new(Draft {
        name: "study".to_owned(),
        description: String::new(),
        app: AppVersion { module, module_bytes: 8, kind, memory_bytes_max: 64 << 20, profile: 3 },
        args: Vec::new(),
        env: Default::default(),
        inputs: Vec::new(),
        stdin: None,
        outputs: Vec::new(),
        axes: vec![
            axis("n", Values::Range { start: 1, end: 100, step: 1 }),
            axis("row", Values::Table(table)),
        ],
        policy: Policy::default(),
        secret: None,
    });
    let job = Job { policy: Policy::default(), submitted_at: Timestamp(0), ..samples::job(1) };
    Stage { job, manifest: Arc::new(manifest.unwrap()) }
}

/// A run that took `cpu_ms` and was reported at `10_000 + cpu_ms`.
fn run(number: u16, cpu_ms: u64) -> Replica {
    let usage = Usage { cpu_ms, wall_ms: cpu_ms, memory_bytes_peak: 10 << 20, ..Usage::default() };
    let outputs = vec![Output::inline("stdout", b"42".to_vec())];
    Replica {
        leased_at: Timestamp(1_000),
        reported_at: Some(Timestamp(cpu_ms.saturating_add(10_000))),
        logs: None,
        state: ReplicaState::Success {
            outputs,
            answer: Digest([1; 32]),
            usage,
            verdict: Verdict::Valid,
        },
        ..samples::replica(number)
    }
}

fn done(index: u32, replicas: Vec<Replica>) -> WorkUnit {
    WorkUnit {
        state: UnitState::Done { canonical: 0 },
        replicas,
        ..WorkUnit::new(JobId(1).unit(index))
    }
}

fn failed(index: u32, message: &str, logs: Option<Box<Logs>>) -> WorkUnit {
    let (message, usage) = (message.to_owned(), run(0, 5).usage().unwrap());
    let state = ReplicaState::AppError {
        error: Digest([2; 32]),
        message: message.clone(),
        usage,
        verdict: Verdict::Valid,
    };
    let replicas = vec![Replica { state, logs, ..run(0, 5) }];
    WorkUnit {
        state: UnitState::Failed { reason: FailReason::App { message } },
        ..done(index, replicas)
    }
}

fn summarise(units: impl IntoIterator<Item = WorkUnit>) -> Summary {
    let mut builder = SummaryBuilder::new(&[stage()], Timestamp(0));
    units.into_iter().for_each(|unit| builder.add(0, &unit));
    builder.finish()
}

fn selected(conditions: &[&str]) -> Vec<u32> {
    let conditions: Vec<Condition> = conditions.iter().map(|it| it.parse().unwrap()).collect();
    let selection = Selection::new(&stage(), &conditions);
    (0..300).filter(|it| selection.as_ref().is_some_and(|all| all.contains(*it))).collect()
}

#[test]
fn parameters_equal_those_that_the_program_gets() {
    let Stage { manifest, .. } = stage();
    for index in 0..300 {
        let all = Parameter::all(&manifest).into_iter();
        let values = all.map(|it| (it.name.to_owned(), it.of_unit(index).into_owned()));
        assert_eq!(values.collect::<Vec<_>>(), manifest.unit(index).unwrap().values);
    }
}

#[test]
fn conditions_compare_numbers_by_value_and_texts_as_written() {
    assert_eq!(selected(&["n = 2", "DT=2"]), [5]);
    assert_eq!(selected(&["n>99", "dt<10"]), [297, 299]);
    assert_eq!(selected(&["n=1", "n=3.0", "mode!=slow"]), [0, 2, 6, 8]);
    assert_eq!(selected(&["n>=10", "n<11", "mode==fast"]), [27]);
    assert_eq!(selected(&["mode>1"]), [0; 0]);
    assert_eq!(selected(&["other=1"]), [0; 0]);
    let error = "other=1".parse::<Condition>().unwrap().check(&[stage()]).unwrap_err();
    assert_eq!(error.to_string(), "there is no parameter `other`; the job has n, mode, dt");
    assert!(["n", "=5", "n!5"].iter().all(|it| it.parse::<Condition>().is_err()));
}

#[test]
fn parameters_sort_by_value() {
    let key = SortKey::for_stages("dt", &[stage()]).unwrap().remove(0);
    let mut ranking = Ranking::new(10, false);
    (0..6).for_each(|index| ranking.add(key.rank(0, index, None), 0, index));
    assert_eq!(ranking.finish().map(|it| it.1).collect::<Vec<_>>(), [0, 3, 2, 5, 1, 4]);
    assert!(SortKey::for_stages("speed", &[stage()]).is_err());
}

#[test]
fn one_host_cannot_inflate_a_figure_and_none_exceeds_the_limits() {
    let figures = stage().figures(&done(0, vec![run(0, u64::MAX), run(1, 700)]));
    assert_eq!((figures.cpu_ms, figures.output_bytes, figures.attempts), (Some(700), Some(2), 2));
    let alone = stage().figures(&done(0, vec![run(0, u64::MAX)]));
    assert_eq!(alone.cpu_ms, Some(Span::hours(24).plus(Span::minutes(1)).0));
    // The time in the host's queue counts as waiting.
    assert_eq!(stage().figures(&done(0, vec![run(0, 700)])).wait_ms, Some(10_000));
}

#[test]
fn resumed_run_counts_only_if_there_is_no_whole_one() {
    let checkpoint = Some(Box::new(CheckpointRef {
        digest: Digest([3; 32]),
        step: 3,
        bytes: 1,
        state_hash: Digest([4; 32]),
    }));
    let resumed = || Replica { resumed_from: checkpoint.clone(), ..run(0, 100) };
    let both = stage().figures(&done(0, vec![resumed(), run(1, 900)]));
    assert_eq!((both.cpu_ms, both.is_partial), (Some(900), false));
    let summary = summarise([done(0, vec![resumed()])]);
    assert_eq!((summary.stages[0].is_partial, summary.stages[0].cpu_fit), (true, None));
}

#[test]
fn failures_are_grouped_by_cause_with_their_shared_values() {
    let exit = "the program exited with code 1";
    let diverged = (270..300).map(|index| {
        let line =
            format!("step 1\nerror: diverged at step {index}, x = -{index}e+3\nExecution halted");
        failed(index, &format!("{exit}; standard error: {line}"), Logs::new(&line, ""))
    });
    let table =
        (0..5).map(|it| failed(it * 57 + 1, exit, Logs::new("", "1\ncannot read slow.dat\n")));
    let memory = "the program trapped; an allocation was refused at the memory limit of 64 MiB";
    let summary =
        summarise(diverged.chain(table).chain([failed(3, memory, None), done(0, vec![run(0, 9)])]));
    let groups: Vec<_> = summary
        .failures
        .iter()
        .map(|it| (it.count, &*it.cause.detail, it.shared.join("; ")))
        .collect();
    assert_eq!(
        groups,
        [
            (30, "error: diverged at step 270, x = -270e+3", "n from 91 to 100".to_owned()),
            (5, "cannot read slow.dat", "mode = slow; dt = 10".to_owned()),
            (1, "", "n = 2; mode = fast; dt = 0.5".to_owned()),
        ]
    );
    assert_eq!(summary.failures[0].check_options(&stage()).unwrap(), "--unit 270");
    assert_eq!(summary.failures[2].retry_options(&stage()).unwrap(), "--memory '192 MiB'");
    let usage = &summary.stages[0];
    assert_eq!((usage.cpu_fit, usage.memory_fit_bytes), (Some(Span::seconds(10)), None));
}

#[test]
fn messages_that_differ_in_a_short_word_make_one_group() {
    let unit = |(index, name)| failed(index, "exit 1", Logs::new(&format!("no {name} data"), ""));
    let summary = summarise((0..).zip(["NY", "CA", "a"]).map(unit));
    assert_eq!(summary.failures.iter().map(|it| it.count).collect::<Vec<_>>(), [3]);
}

#[test]
fn distinct_messages_make_a_bounded_number_of_groups() {
    let word = |index: u32| "x".repeat(index as usize % 100 + 1);
    let unit = |index| failed(index, &format!("exit {}", index % 50), Logs::new(&word(index), ""));
    let summary = summarise((0..300).map(unit));
    assert_eq!(summary.failures.len(), 21);
    assert_eq!(summary.failures.iter().map(|it| it.count).sum::<u32>(), 300);
}

#[test]
fn logs_come_from_a_replica_with_the_accepted_result() {
    let mut liar = Replica { logs: Logs::new("a lie", ""), ..run(2, 1) };
    if let ReplicaState::Success { answer, verdict, .. } = &mut liar.state {
        (*answer, *verdict) = (Digest([9; 32]), Verdict::Invalid);
    }
    let honest = Replica { logs: Logs::new("a warning", ""), ..run(1, 1) };
    let unit = done(0, vec![run(0, 1), honest, liar.clone()]);
    assert_eq!(
        Stage::logs(&unit).map(|(it, host)| (&*it.stderr, host)),
        Some(("a warning", HostId(11)))
    );
    assert_eq!(Stage::logs(&done(0, vec![run(0, 1), run(1, 1), liar])), None);
}

#[test]
fn sample_has_every_value_of_a_fast_axis() {
    assert_eq!((spread(3, 10), spread(0, 10)), (vec![0, 1, 2], vec![]));
    let sample = spread(10_000, 1_000);
    assert!(sample.len() == 1_000 && sample.is_sorted_by(|a, b| a < b) && sample[999] < 10_000);
    assert!((0..100).all(|value| sample.iter().any(|index| index % 100 == value)));
}

proptest! {
    #[test]
    fn summary_keeps_the_totals(
        times in prop::collection::vec((0..40_u16, 0..9_000_000_u64), 1..200),
    ) {
        let unit = |(index, (host, ms)): (u32, &(u16, u64))| {
            done(index, vec![Replica { host: HostId((*host).into()), ..run(0, *ms) }])
        };
        let Summary { stages, timeline, .. } = summarise((0..).zip(&times).map(unit));
        let mut sorted: Vec<u64> = times.iter().map(|it| it.1).collect();
        sorted.sort_unstable();
        let (median, total) = (sorted[(sorted.len() - 1) / 2], sorted.iter().sum::<u64>());
        prop_assert!(stages[0].cpu_ms.median().unwrap().abs_diff(median) <= median / 8);
        prop_assert!(stages[0].cpu_fit.unwrap().0 >= 4 * sorted[sorted.len() - 1]);
        prop_assert_eq!(stages[0].cpu_ms_total, total);
        prop_assert!(timeline.units.len() <= 128 && timeline.hosts.len() <= 21);
        prop_assert_eq!(timeline.units.iter().map(|it| it.amount).sum::<u64>(), times.len() as u64);
        let busy: u64 = timeline.hosts.iter().flat_map(|it| &it.1).map(|it| it.amount).sum();
        prop_assert!((total..=total + times.len() as u64).contains(&busy));
    }

    #[test]
    fn ranking_equals_a_full_sort(
        ranks in prop::collection::vec(prop::option::of(0..50_u64), 0..3_000),
        kept in 1..600_usize,
        is_reversed: bool,
    ) {
        let mut ranking = Ranking::new(kept, is_reversed);
        (0..).zip(&ranks).for_each(|(index, rank)| ranking.add(*rank, 0, index));
        let mut expected: Vec<(u32, _)> = (0..).zip(ranks).collect();
        let ordered = |rank| if is_reversed { 50 - rank } else { rank };
        expected.sort_by_key(|(_, rank)| rank.map_or(99, ordered));
        let expected: Vec<_> = expected.iter().take(kept).map(|it| (0, it.0)).collect();
        prop_assert_eq!(ranking.finish().collect::<Vec<_>>(), expected);
    }
}
