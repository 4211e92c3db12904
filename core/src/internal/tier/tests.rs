//! Tests when a module is compiled, and what the tier may cost.

use super::*;

/// Runs for a second, of which `wasmtime_ms` are in this function of 100 KiB.
fn run_second(planner: &mut TierPlanner, function: u32, wasmtime_ms: u64) {
    let sample = FunctionProfile { active_us: wasmtime_ms * 1_000, code_bytes: 100 << 10 };
    planner.on_used(Span(1_000));
    planner.on_profile(Profile {
        functions: [(function, sample)].into(),
        wasmtime_us: sample.active_us,
        code_bytes: 1 << 20,
        timings: Timings::default(),
    });
}

/// Runs until a compilation is due, for at most an hour. Returns it, and the seconds.
fn run_until_due(planner: &mut TierPlanner, function: u32, ms: u64) -> Option<(Order, u64)> {
    (1..3_600).find_map(|second| {
        run_second(planner, function, ms);
        Some((planner.due()?, second))
    })
}

fn compiled() -> TierPlanner {
    let mut planner = TierPlanner::default();
    let (Order { functions, cpu_max }, _) = run_until_due(&mut planner, 7, 1_000).unwrap();
    planner.on_spent(cpu_max);
    planner.on_compiled(functions, 1);
    planner
}

#[test]
fn compiler_that_always_fails_costs_at_most_a_twelfth() {
    let (mut planner, mut used_ms, mut spent_ms, mut attempts) = (TierPlanner::default(), 0, 0, 0);
    while let Some((compilation, seconds)) = run_until_due(&mut planner, 7, 1_000) {
        (used_ms, spent_ms) = (used_ms + seconds * 1_000, spent_ms + compilation.cpu_max.0);
        assert!(spent_ms * 12 <= used_ms);
        planner.on_spent(compilation.cpu_max);
        planner.on_compilation_failed();
        attempts += 1;
    }
    assert!((4..10).contains(&attempts), "{attempts}");
    assert_eq!(planner.usable_code(), None);
}

#[test]
fn module_is_compiled_again_only_for_new_functions_that_take_long() {
    assert_eq!(compiled().usable_code(), Some(1));
    assert_eq!(run_until_due(&mut compiled(), 7, 1_000), None);
    assert_eq!(run_until_due(&mut compiled(), 8, 1), None);
    let (compilation, _) = run_until_due(&mut compiled(), 8, 500).unwrap();
    assert_eq!(compilation.functions, [7, 8].into());
}

#[test]
fn repeated_run_pauses_the_tier_until_it_is_paid_for() {
    let mut planner = compiled();
    planner.on_spent(Span(5_000));
    let is_usable = |_: &u32| {
        run_second(&mut planner, 7, 1_000);
        planner.usable_code().is_some()
    };
    assert_eq!((1..100).find(is_usable), Some(60));
}

#[test]
fn crash_pauses_the_tier_whatever_it_has_earned() {
    let mut planner = compiled();
    planner.on_used(Span::hours(1));
    planner.on_crashed(Span::ZERO);
    assert!(planner.compiled.is_some() && planner.usable_code().is_none());
}

#[test]
fn short_units_stay_in_wasmtime() {
    for mut planner in [TierPlanner::default(), compiled()] {
        planner.ended_runs = 20_000;
        assert_eq!(run_until_due(&mut planner, 8, 1_000), None);
        assert_eq!(planner.usable_code(), None);
    }
}

#[test]
fn large_functions_need_more_samples_to_be_hot() {
    let sample = |active_us, code_bytes| FunctionProfile { active_us, code_bytes };
    let functions =
        [(1, sample(100, 200)), (2, sample(100, 200_000)), (3, sample(20_000, 200_000))];
    let profile =
        Profile { functions: functions.into(), wasmtime_us: 1_000_000, ..Profile::default() };
    assert_eq!(profile.hot().map(|it| it.0).collect::<Vec<_>>(), [1, 3]);
}

#[test]
fn absurd_profiles_are_bounded() {
    let sample = FunctionProfile { active_us: u64::MAX, code_bytes: 1 };
    let timings = Timings { wasmtime: u64::MAX, optimised: 1 };
    let functions = (0..50_000).map(|index| (index, sample)).collect();
    let profile = Profile { functions, wasmtime_us: u64::MAX, code_bytes: u64::MAX, timings };
    let mut planner = TierPlanner::default();
    for _ in 0..2 {
        planner.on_profile(profile.clone());
        planner.on_used(Span(u64::MAX));
    }
    assert_eq!(planner.profile.functions.len(), FUNCTIONS_MAX);
    assert_eq!((planner.due(), planner.speed_percent()), (None, Some(u32::MAX)));
}

/// Runs for a while, and ends. Returns what follows, and whether the next run is optimised.
fn end_run(mut planner: TierPlanner, is_allowed: bool, ending: Ending) -> (Disposition, bool) {
    let mut run = TierRun::new(&planner, is_allowed);
    run.has_started = true;
    run.on_progress(&mut planner, Span::seconds(5));
    let disposition = run.on_ended(&mut planner, ending, false);
    (disposition, TierRun::new(&planner, true).generation.is_some())
}

#[test]
fn only_a_run_in_wasmtime_fails_a_unit() {
    use Disposition::{Accept, Repeat, Resume};
    for (ending, expected) in [
        (Ending::Normal, (Accept, true)),
        (Ending::ProgramError, (Repeat, false)),
        (Ending::EngineError, (Repeat, false)),
        (Ending::ProcessError, (Resume, false)),
        (Ending::HostError, (Resume, false)),
    ] {
        assert_eq!(end_run(compiled(), true, ending), expected, "{ending:?}");
        assert_eq!(end_run(compiled(), false, ending), (Accept, true), "{ending:?}");
        assert_eq!(end_run(TierPlanner::default(), true, ending), (Accept, false), "{ending:?}");
    }
}

#[test]
fn failure_after_a_checkpoint_of_the_tier_is_repeated() {
    for (mut planner, is_allowed, expected) in [
        (compiled(), true, Disposition::Repeat),
        (compiled(), false, Disposition::Accept),
        (TierPlanner::default(), true, Disposition::Accept),
    ] {
        planner.on_crashed(Span::ZERO);
        let run = TierRun::new(&planner, is_allowed);
        assert_eq!(run.generation, None);
        assert_eq!(run.on_ended(&mut planner, Ending::ProgramError, true), expected);
    }
}

#[test]
fn code_that_cannot_be_loaded_is_dropped() {
    for has_started in [false, true] {
        let mut planner = compiled();
        let mut run = TierRun::new(&planner, true);
        run.has_started = has_started;
        assert_eq!(run.on_ended(&mut planner, Ending::ProcessError, false), Disposition::Resume);
        assert_eq!(planner.compiled.is_some(), has_started);
    }
}

#[test]
fn long_run_switches_once_to_newer_code() {
    let switches = |is_allowed, generation| {
        let mut planner = compiled();
        let mut run = TierRun::new(&planner, is_allowed);
        planner.on_compiled([7].into(), generation);
        (1..60).filter(|it| run.on_progress(&mut planner, Span::seconds(*it))).collect::<Vec<_>>()
    };
    assert_eq!(
        [switches(true, 2), switches(true, 1), switches(false, 2)],
        [vec![10], vec![], vec![]]
    );
}
