//! Collects the *causes* that currently restrict computing, and the capacity that each allows.

use super::command::ControlCommand;
use super::debouncer::{Capacity, ResumeDelay};
use super::limits::{Allowance, Limits, Machine};
use super::reading::{Gauge, Readings};
use super::reason::Reason;
use super::rule::{Action, Rule, SILENCE_MAX, Watch};
use crate::base::time::Span;

/// One active restriction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Cause {
    pub(super) reason: Reason,
    pub(super) allowed: Capacity,
    /// Whether the user is disturbed until programs stop.
    pub(super) is_urgent: bool,
    /// Whether our own programs may be causing it.
    pub(super) is_self_induced: bool,
    /// Whether other programs need our memory.
    pub(super) needs_memory: bool,
}

/// The resume delay for these causes. It is short only if other programs' load is the sole cause,
/// so that load cannot mask a cause that needs the longer delay.
pub(super) fn resume_delay(causes: &[Cause], binding_cause: Option<&Cause>) -> ResumeDelay {
    if causes.iter().all(|cause| cause.reason == Reason::Load) {
        return ResumeDelay::for_load();
    }
    ResumeDelay::standard(binding_cause.is_some_and(|cause| cause.is_self_induced))
}

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct YieldedCores {
    cores: u32,
    known_at: Span,
}

#[derive(Debug)]
pub(super) struct Inputs<'a> {
    pub(super) limits: &'a Limits,
    pub(super) machine: Machine,
    pub(super) command: ControlCommand,
    pub(super) watch: &'a Watch,
    /// Why the machine counts as in use, if it does.
    pub(super) in_use: Option<Reason>,
    /// Whether the system has announced a suspend.
    pub(super) is_falling_asleep: bool,
    pub(super) yielded: YieldedCores,
    pub(super) is_disk_budget_spent: bool,
}

impl YieldedCores {
    /// Tracks other programs' load in whole cores, with half a core of hysteresis.
    pub(super) fn update(&mut self, uptime: Span, load_of_others: Option<i64>) {
        let Some(load) = load_of_others else {
            if uptime.minus(self.known_at) > SILENCE_MAX {
                self.cores = 0;
            }
            return;
        };
        self.known_at = uptime;
        self.cores = self.cores.clamp(yielded_to(load), whole_cores(load.saturating_add(750)));
    }
}

/// The minimum cores to yield for a load given in thousandths of a core.
#[must_use]
pub fn yielded_to(load_of_others: i64) -> u32 {
    whole_cores(load_of_others.saturating_add(250))
}

fn whole_cores(thousandths: i64) -> u32 {
    u32::try_from(thousandths.max(0) / 1_000).unwrap_or(u32::MAX)
}

impl Inputs<'_> {
    /// The capacity when no cause is active.
    pub(super) fn unrestricted(&self) -> Capacity {
        self.capacity_within(&self.limits.idle)
    }

    fn capacity_within(&self, allowance: &Allowance) -> Capacity {
        let cpu_percent = allowance.cpu_percent.clamp(1, 100);
        Capacity { slots: self.machine.slots_within(allowance), cpu_percent }
    }

    /// All active causes, in reporting priority.
    pub(super) fn causes(&self) -> Vec<Cause> {
        let unrestricted = self.unrestricted();
        let paused = Capacity { slots: 0, ..unrestricted };
        let mut causes = Vec::new();
        let mut add_cause = |reason, allowed, is_urgent| {
            let is_self_induced = reason == Reason::Load;
            let needs_memory = false;
            causes.push(Cause { reason, allowed, is_urgent, is_self_induced, needs_memory });
        };
        if let Some(reason) = self.command.reason() {
            add_cause(reason, paused, true);
        }
        if let Some(reason) = &self.in_use {
            add_cause(reason.clone(), self.capacity_within(&self.limits.in_use), true);
        }
        if self.is_falling_asleep {
            add_cause(Reason::Asleep, paused, false);
        }
        if self.limits.yields {
            let slots = self.machine.cores.saturating_sub(self.yielded.cores);
            add_cause(Reason::Load, Capacity { slots, ..unrestricted }, true);
        }
        if unrestricted.slots == 0 {
            add_cause(Reason::Limits, paused, false);
        }
        if self.is_disk_budget_spent {
            add_cause(Reason::DiskBudget, paused, false);
        }
        causes.extend(self.watch.holding().filter_map(|rule| self.rule(rule)));
        // The first binding cause is reported: the owner's command, then rules, then the rest.
        causes.sort_by_key(|cause| {
            let is_command = self.command.reason().as_ref() == Some(&cause.reason);
            (!is_command, !matches!(cause.reason, Reason::Rule(_)))
        });
        causes.retain(|it| it.allowed.min(unrestricted) != unrestricted || unrestricted.slots == 0);
        causes
    }

    fn rule(&self, rule: &Rule) -> Option<Cause> {
        let unrestricted = self.unrestricted();
        let allowed = match rule.action() {
            Action::Pause => Capacity { slots: 0, ..unrestricted },
            Action::Use(cores) => Capacity { slots: cores.of(self.machine.cores), ..unrestricted },
            Action::CpuPercent(percent) => Capacity { cpu_percent: percent, ..unrestricted },
            Action::NoNetwork => return None,
        };
        Some(Cause {
            reason: Reason::from_rule(rule),
            allowed,
            is_urgent: !rule.allows_checkpoint(),
            is_self_induced: rule.is_self_induced(),
            needs_memory: rule.needs_memory(),
        })
    }
}

/// Why the machine counts as in use: there was recent input, or the idle time is unknown.
pub(super) fn in_use(limits: &Limits, readings: &Readings) -> Option<Reason> {
    match readings.gauge(&Gauge::Idle).and_then(|ms| u64::try_from(ms).ok()) {
        Some(ms) => (ms < limits.idle_after.0).then_some(Reason::InUse),
        None => Some(Reason::ACTIVITY_UNKNOWN),
    }
}
