//! Property tests over random sensor values, sensor failures, clock changes and commands. An
//! independent, simpler oracle determines what is forbidden.

use manyhands_core::base::time::Span;
use manyhands_core::worker::governor::hours::Day;
use manyhands_core::worker::governor::reading::{Fact, Gauge};
use manyhands_core::worker::governor::reason::Reason;
use manyhands_core::worker::governor::{ControlCommand, Decision, GAP_MAX};
use proptest::prelude::*;

use crate::governor::fixture::{Fixture, MACHINE};

const RULES: [(&str, &str); 7] = [
    ("heat", "when temperature > 80 pause until < 70"),
    ("charge", "when on battery and battery < 50 % pause"),
    ("quiet", "when 22:00-06:00 pause"),
    ("blender", "when program \"blender\" runs pause"),
    ("pressure", "when cpu pressure > 20 use 1 core"),
    ("office", "when mon-fri 09:00-17:00 use 50 % of cpu"),
    ("metered", "when metered no network"),
];

/// The maximum time until computing fully resumes.
const RESUMED_AFTER: Span = Span::minutes(10);

#[derive(Clone, Copy, Debug)]
enum Step {
    Advance { seconds: u32 },
    Sleep { minutes: u32 },
    SetClock { days: i32, minutes: u32 },
    UserInput,
    SetGauge { gauge: u8, value: i64 },
    SetFact { fact: u8, holds: bool },
    DropSensor { gauge: u8 },
    Command { number: u8 },
}

fn gauge(number: u8) -> Gauge {
    match number % 4 {
        0 => Gauge::Temperature,
        1 => Gauge::Battery,
        2 => Gauge::CpuPressure,
        _ => Gauge::LoadOfOthers,
    }
}

fn fact(number: u8) -> Fact {
    match number % 3 {
        0 => Fact::OnBattery,
        1 => Fact::Program("blender".into()),
        _ => Fact::Metered,
    }
}

fn command(number: u8) -> ControlCommand {
    match number % 5 {
        0 => ControlCommand::Pause,
        1 => ControlCommand::Snooze(Span::minutes(3)),
        2 => ControlCommand::Finish,
        _ => ControlCommand::Resume,
    }
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        8 => (1..200_u32).prop_map(|seconds| Step::Advance { seconds }),
        1 => (3..900_u32).prop_map(|minutes| Step::Sleep { minutes }),
        1 => (-400..400_i32, 0..1_440_u32)
            .prop_map(|(days, minutes)| Step::SetClock { days, minutes }),
        3 => Just(Step::UserInput),
        8 => (any::<u8>(), -5_000..110_000_i64)
            .prop_map(|(gauge, value)| Step::SetGauge { gauge, value }),
        4 => (any::<u8>(), any::<bool>()).prop_map(|(fact, holds)| Step::SetFact { fact, holds }),
        2 => any::<u8>().prop_map(|gauge| Step::DropSensor { gauge }),
        2 => any::<u8>().prop_map(|number| Step::Command { number }),
    ]
}

/// The owner's last command, as the oracle tracks it.
#[derive(Clone, Copy, Default)]
struct LastCommand {
    command: ControlCommand,
    at: Span,
}

/// The oracle: the maximum slots that the current readings allow, ignoring hysteresis.
fn slots_max(host: &Fixture, last: LastCommand) -> u32 {
    let readings = &host.readings;
    let above = |gauge: Gauge, limit: i64| readings.gauge(&gauge).is_some_and(|it| it > limit);
    let below = |gauge: Gauge, limit: i64| readings.gauge(&gauge).is_some_and(|it| it < limit);
    let holds = |fact: Fact| readings.fact(&fact) == Some(true);
    let hour = host.now.local.of_day.0 / 3_600_000;
    let is_in_use = readings.gauge(&Gauge::Idle).is_none_or(|idle| idle < 180_000);
    let is_paused = match last.command {
        ControlCommand::Pause => true,
        ControlCommand::Snooze(span) => host.now.uptime < last.at.plus(span),
        ControlCommand::Resume | ControlCommand::Finish => false,
    };
    let is_forbidden = is_paused
        || is_in_use
        || above(Gauge::Temperature, 80_000)
        || (holds(Fact::OnBattery) && below(Gauge::Battery, 50_000))
        || holds(Fact::Program("blender".into()))
        || !(6..22).contains(&hour);
    if is_forbidden {
        return 0;
    }
    let load = readings.gauge(&Gauge::LoadOfOthers).unwrap_or(0).max(0);
    // The governor rounds the load up from three quarters of a core.
    let left = MACHINE.cores.saturating_sub(u32::try_from((load + 250) / 1_000).unwrap());
    if above(Gauge::CpuPressure, 20_000) { left.min(1) } else { left }
}

/// Asserts that the number of slots does not flap.
#[derive(Default)]
struct FlapChecker {
    before: u32,
    /// The time of the last decrease, and the minimum delay after it.
    last_decrease: Option<(Span, Span)>,
    was_resumed: bool,
}

impl FlapChecker {
    /// Fails if the slots increase within 30 s of a decrease (2 s if load caused it), unless the
    /// owner resumed the worker.
    fn observe(&mut self, decision: &Decision, uptime: Span) {
        if decision.slots < self.before {
            let is_load = decision.reason == Some(Reason::Load);
            let min_delay = Span::seconds(if is_load { 2 } else { 30 });
            (self.last_decrease, self.was_resumed) = (Some((uptime, min_delay)), false);
        }
        if decision.slots > self.before
            && let Some((fell_at, min_delay)) = self.last_decrease
        {
            let delay = uptime.minus(fell_at);
            assert!(self.was_resumed || delay >= min_delay, "slots increased after only {delay}");
        }
        self.before = decision.slots;
    }
}

fn check(host: &Fixture, last: LastCommand, decision: &Decision) {
    let allowed = slots_max(host, last);
    assert!(decision.slots <= allowed, "{} slots exceed {allowed}: {decision:?}", decision.slots);
    let is_limited = decision.slots < MACHINE.slots || decision.cpu_percent < 100;
    assert_eq!(is_limited, decision.reason.is_some(), "{decision:?}");
    if host.readings.fact(&Fact::Metered) == Some(true) || last.command == ControlCommand::Finish {
        assert!(!decision.fetches);
    }
    let [hour, day] = [host.now.local.of_day.0 / 3_600_000, host.now.local.day.of_week() as u64];
    if day < 5 && (9..17).contains(&hour) {
        assert!(decision.cpu_percent <= 50);
    }
}

fn apply_step(host: &mut Fixture, last: &mut LastCommand, flaps: &mut FlapChecker, step: &Step) {
    match *step {
        Step::Advance { seconds } => {
            for _ in 0..seconds {
                let decision = host.run_for(Span::seconds(1));
                check(host, *last, &decision);
                flaps.observe(&decision, host.now.uptime);
            }
        }
        Step::Sleep { minutes } => host.advance(Span::minutes(minutes)),
        Step::SetClock { days, minutes } => {
            host.now.local.day = Day(host.now.local.day.0 + days);
            host.now.local.of_day = Span::minutes(minutes);
        }
        Step::UserInput => host.readings.untouched_for(Span::ZERO),
        Step::SetGauge { gauge: number, value } => host.readings.set_gauge(gauge(number), value),
        Step::SetFact { fact: number, holds } => host.readings.set_fact(fact(number), holds),
        Step::DropSensor { gauge: number } => {
            let idle = host.readings.gauge(&Gauge::Idle);
            let remaining: Vec<(Gauge, i64)> = (0..4)
                .filter(|other| *other != number % 4)
                .filter_map(|other| Some((gauge(other), host.readings.gauge(&gauge(other))?)))
                .chain(idle.map(|idle| (Gauge::Idle, idle)))
                .collect();
            host.readings = Default::default();
            remaining.into_iter().for_each(|(gauge, value)| host.readings.set_gauge(gauge, value));
        }
        Step::Command { number } => {
            *last = LastCommand { command: command(number), at: host.now.uptime };
            host.governor.set_command(last.command, host.now.uptime);
            flaps.was_resumed |= last.command == ControlCommand::Resume;
        }
    }
    let decision = host.tick();
    check(host, *last, &decision);
    flaps.observe(&decision, host.now.uptime);
}

/// Sets readings and a time at which no rule is active.
fn clear_restrictions(host: &mut Fixture) {
    host.readings = Default::default();
    host.readings.untouched_for(Span::hours(9));
    host.readings.set_gauge(Gauge::Temperature, 40_000);
    host.readings.set_gauge(Gauge::Battery, 100_000);
    host.readings.set_gauge(Gauge::CpuPressure, 0);
    host.readings.set_gauge(Gauge::LoadOfOthers, 0);
    (0..3).for_each(|number| host.readings.set_fact(fact(number), false));
    // A Saturday morning.
    host.now.local.day = Day(9);
    host.now.local.of_day = Span::hours(7);
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 96, ..ProptestConfig::default() })]

    #[test]
    fn restrictions_are_obeyed_and_work_resumes(
        steps in prop::collection::vec(step(), 1..60),
    ) {
        let mut host = Fixture::new(&RULES);
        host.advance(Span::hours(6));
        let mut last = LastCommand::default();
        let mut flaps = FlapChecker::default();
        for step in steps {
            apply_step(&mut host, &mut last, &mut flaps, &step);
        }

        if matches!(last.command, ControlCommand::Pause | ControlCommand::Finish) {
            host.governor.set_command(ControlCommand::Resume, host.now.uptime);
        }
        clear_restrictions(&mut host);
        let decision = host.run_for(RESUMED_AFTER);
        prop_assert_eq!(decision.slots, MACHINE.slots);
        prop_assert_eq!((decision.reason, decision.no_network), (None, None));
        prop_assert!(decision.fetches);
    }

    #[test]
    fn every_millisecond_is_counted_once(steps in prop::collection::vec(step(), 1..60)) {
        let mut host = Fixture::new(&RULES);
        host.tick();
        let (started_at, mut last) = (host.now.uptime, LastCommand::default());
        let mut slept = 0;
        for step in steps {
            if let Step::Sleep { minutes } = step
                && Span::minutes(minutes) > GAP_MAX
            {
                slept += Span::minutes(minutes).0;
            }
            apply_step(&mut host, &mut last, &mut FlapChecker::default(), &step);
        }
        let tally = host.governor.tally();
        let all: u64 = tally.days().map(|(_, day)| day.total().0).sum();
        prop_assert_eq!(Span(all), host.now.uptime.minus(started_at));
        let donated: u64 = tally.days().map(|(_, day)| day.donated().0).sum();
        prop_assert!(donated + slept <= all);
    }
}
