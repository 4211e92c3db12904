//! Evaluates rules against sensor readings, keeping the state that hysteresis needs.

use super::{Action, Rule};
use crate::base::time::Span;
use crate::worker::governor::hours::LocalTime;
use crate::worker::governor::reading::{Fact, Gauge, Name, Readings};

/// How long a condition keeps its last value after its sensor stops reporting.
pub(in crate::worker::governor) const SILENCE_MAX: Span = Span::minutes(5);

/// All rules and their current state.
#[derive(Clone, Debug, Default)]
pub struct Watch {
    rules: Vec<RuleState>,
}

#[derive(Clone, Debug)]
struct RuleState {
    rule: Rule,
    conditions: Vec<ConditionState>,
    holds: Option<bool>,
}

/// A condition's last known value.
#[derive(Clone, Copy, Debug, Default)]
struct ConditionState {
    value: bool,
    /// The uptime of the last reading; `None` if there is none.
    known_at: Option<Span>,
}

impl Watch {
    /// Starts with every rule's state unknown.
    #[must_use]
    pub fn new(rules: Vec<Rule>) -> Self {
        let state = |rule: Rule| {
            let conditions = vec![ConditionState::default(); rule.conditions.len()];
            RuleState { rule, conditions, holds: None }
        };
        Self { rules: rules.into_iter().map(state).collect() }
    }

    /// Evaluates all rules. `uptime` is the time since the worker started.
    pub fn evaluate(&mut self, uptime: Span, now: LocalTime, readings: &Readings) {
        for state in &mut self.rules {
            state.evaluate(uptime, now, readings);
        }
    }

    /// The active rules, in their configured order.
    pub fn holding(&self) -> impl Iterator<Item = &Rule> {
        self.rules.iter().filter(|state| state.holds == Some(true)).map(|it| &it.rule)
    }

    /// The first active rule whose action matches.
    pub(in crate::worker::governor) fn first(
        &self,
        matches: impl Fn(Action) -> bool,
    ) -> Option<&Rule> {
        self.holding().find(|rule| matches(rule.action))
    }

    /// The rules that are inactive because a sensor value is unknown.
    pub fn inactive_rules(&self) -> impl Iterator<Item = &Rule> {
        self.rules.iter().filter(|state| state.holds.is_none()).map(|it| &it.rule)
    }

    /// Looks up a rule by name.
    #[must_use]
    pub fn rule(&self, name: &Name) -> Option<&Rule> {
        self.rules.iter().map(|state| &state.rule).find(|rule| rule.name() == name)
    }

    /// The gauges that any rule reads.
    pub fn gauges(&self) -> impl Iterator<Item = &Gauge> {
        self.rules.iter().flat_map(|state| state.rule.gauges())
    }

    /// The program names that any rule refers to.
    pub fn programs(&self) -> impl Iterator<Item = &Name> {
        let facts = self.rules.iter().flat_map(|state| state.rule.facts());
        facts.filter_map(|fact| if let Fact::Program(name) = fact { Some(name) } else { None })
    }
}

impl RuleState {
    fn evaluate(&mut self, uptime: Span, now: LocalTime, readings: &Readings) {
        let conditions = self.rule.conditions.iter().zip(&mut self.conditions);
        let results = conditions.map(|(condition, last)| {
            let current = condition.test.holds(last.value, readings, now);
            last.update(current, uptime).or_else(|| condition.or_unknown.then_some(true))
        });
        self.holds = all(results);
    }
}

impl ConditionState {
    /// Returns the current value, or else the last one if it is recent.
    fn update(&mut self, current: Option<bool>, uptime: Span) -> Option<bool> {
        if let Some(value) = current {
            *self = Self { value, known_at: Some(uptime) };
            return current;
        }
        let known_at = self.known_at?;
        if uptime.minus(known_at) <= SILENCE_MAX {
            return Some(self.value);
        }
        *self = Self::default();
        None
    }
}

/// Three-valued AND. It does not short-circuit, since evaluating a condition updates its state.
fn all(conditions: impl Iterator<Item = Option<bool>>) -> Option<bool> {
    let mut result = Some(true);
    for holds in conditions {
        result = match (result, holds) {
            (Some(false), _) | (_, Some(false)) => Some(false),
            (None, _) | (_, None) => None,
            (Some(true), Some(true)) => Some(true),
        };
    }
    result
}
