//! A simulated volunteer machine with clocks, sensors and a governor.

use std::collections::BTreeSet;

use manyhands_core::base::time::Span;
use manyhands_core::worker::governor::hours::{Day, LocalTime};
use manyhands_core::worker::governor::limits::{Limits, Machine};
use manyhands_core::worker::governor::reading::{Fact, Gauge, Readings};
use manyhands_core::worker::governor::reason::Reason;
use manyhands_core::worker::governor::rule::Rule;
use manyhands_core::worker::governor::tally::Tally;
use manyhands_core::worker::governor::{ControlCommand, Decision, Governor, Moment, WorkerState};

pub(crate) const GIBIBYTE: u64 = 1 << 30;

/// Four cores, 16 GiB.
pub(crate) const MACHINE: Machine = Machine { cores: 4, slots: 4, slot_bytes: 2 * GIBIBYTE };

/// 1970-01-05, a Monday.
pub(crate) const MONDAY: Day = Day(4);

/// One sensor value.
#[derive(Clone)]
pub(crate) enum Reading {
    Gauge(Gauge, i64),
    Fact(Fact, bool),
}

pub(crate) struct Fixture {
    pub(crate) governor: Governor,
    pub(crate) readings: Readings,
    pub(crate) now: Moment,
    /// If set, the worker is idle for this reason even when it may compute.
    pub(crate) wait_reason: Option<Reason>,
    pub(crate) decision: Option<Decision>,
}

impl Fixture {
    /// Starts on Monday at midnight, on mains power and idle for an hour.
    pub(crate) fn new(rules: &[(&str, &str)]) -> Self {
        Self::with_limits(Limits::gentle(16 * GIBIBYTE), rules)
    }

    pub(crate) fn with_limits(limits: Limits, rules: &[(&str, &str)]) -> Self {
        let sensors = BTreeSet::from(["price".into()]);
        let read = |(name, text): &(&str, &str)| Rule::parse(name, text, &sensors).unwrap();
        let rules = rules.iter().map(read).collect();
        let mut readings = Readings::default();
        readings.untouched_for(Span::hours(1));
        readings.set_fact(Fact::OnBattery, false);
        let local = LocalTime { day: MONDAY, of_day: Span::ZERO };
        Self {
            governor: Governor::new(MACHINE, limits, rules, Tally::default()),
            readings,
            now: Moment { uptime: Span::ZERO, local },
            wait_reason: None,
            decision: None,
        }
    }

    /// Advances time in ticks of one second, and returns the last decision.
    pub(crate) fn run_for(&mut self, span: Span) -> Decision {
        self.run_in_steps(span, Span::seconds(1))
    }

    pub(crate) fn run_in_steps(&mut self, span: Span, step: Span) -> Decision {
        if self.decision.is_none() {
            self.tick();
        }
        for _ in 0..span.0 / step.0 {
            self.advance(step);
            self.tick();
        }
        self.tick()
    }

    /// Advances the clocks without ticking the governor.
    pub(crate) fn advance(&mut self, span: Span) {
        const DAY: Span = Span::hours(24);
        self.now.uptime = self.now.uptime.plus(span);
        let local = &mut self.now.local;
        let of_day = local.of_day.plus(span);
        local.day = Day(local.day.0 + i32::try_from(of_day.0 / DAY.0).unwrap());
        local.of_day = Span(of_day.0 % DAY.0);
        if let Some(idle) = self.readings.gauge(&Gauge::Idle) {
            self.readings.untouched_for(Span(u64::try_from(idle).unwrap()).plus(span));
        }
    }

    /// Ticks the governor. All allowed slots count as busy unless `wait_reason` is set.
    pub(crate) fn tick(&mut self) -> Decision {
        let slots = self.decision.as_ref().map_or(0, |decision| decision.slots);
        let state = match &self.wait_reason {
            None if slots > 0 => WorkerState::Computing(slots),
            wait_reason => WorkerState::Waiting(wait_reason.clone().unwrap_or(Reason::NoWork)),
        };
        let decision = self.governor.tick(self.now, &self.readings, &state);
        self.decision = Some(decision.clone());
        decision
    }

    pub(crate) fn user_input(&mut self) -> Decision {
        self.readings.untouched_for(Span::ZERO);
        self.tick()
    }

    pub(crate) fn set_gauge(&mut self, gauge: Gauge, value: i64) -> Decision {
        self.readings.set_gauge(gauge, value);
        self.tick()
    }

    pub(crate) fn set_fact(&mut self, fact: Fact, holds: bool) -> Decision {
        self.readings.set_fact(fact, holds);
        self.tick()
    }

    pub(crate) fn apply(&mut self, reading: &Reading) -> Decision {
        match reading {
            Reading::Gauge(gauge, value) => self.set_gauge(gauge.clone(), *value),
            Reading::Fact(fact, holds) => self.set_fact(fact.clone(), *holds),
        }
    }

    pub(crate) fn set_command(&mut self, command: ControlCommand) -> Decision {
        self.governor.set_command(command, self.now.uptime);
        self.tick()
    }
}

/// The reason that the named rule reports.
pub(crate) fn rule(name: &str) -> Option<Reason> {
    Some(Reason::Rule(name.into()))
}
