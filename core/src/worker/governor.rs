//! The governor decides how much this machine may compute, and records why it does not compute
//! more. The volunteer's needs always take priority.
//!
//! ```text
//! Readings (sensors) ─┐
//! Moment (clocks)    ─┼─► Governor::tick ─► Decision ─► enforced by the worker
//! ControlCommand     ─┘         │
//!                               └─► Tally: time accounting per day
//! ```
//!
//! See `GOVERNOR.md` for the invariants and the design.
//!
//! Its inputs are sensor values ([`reading`]), local time ([`hours`]), the owner's [`limits`] and
//! rules ([`rule`], [`defaults`]). `cause` collects the active restrictions, `debouncer` prevents
//! flapping, and `budget` counts bytes. [`reason`], [`tally`] and `explain` report the outcome.

mod budget;
mod cause;
mod command;
mod debouncer;
mod decision;
pub mod defaults;
mod explain;
pub mod hours;
pub mod limits;
pub mod reading;
pub mod reason;
pub mod rule;
pub(crate) mod sensor_text;
pub mod tally;

use self::budget::Budget;
pub use self::budget::Spent;
pub use self::cause::yielded_to;
use self::cause::{Cause, Inputs, YieldedCores};
pub use self::command::ControlCommand;
use self::command::TimedCommand;
use self::debouncer::{Capacity, Debouncer};
pub use self::decision::{Decision, Memory, Stop};
use self::hours::LocalTime;
use self::limits::{Limits, Machine};
use self::reading::{Fact, Gauge, Readings};
use self::reason::Reason;
use self::rule::{Action, Rule, Watch};
use self::tally::{Exchanged, Tally, Use};
#[doc(hidden)]
pub use self::{ControlCommand as Wish, WorkerState as Doing};
use super::energy::{Busy, CORE_POWER, Energy, Power};
use crate::base::time::Span;

/// A longer gap between ticks means that the machine was asleep.
pub const GAP_MAX: Span = Span::minutes(2);

/// The current time on both clocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Moment {
    /// Monotonic time since the worker started, including time asleep.
    pub uptime: Span,
    /// Local wall-clock time.
    pub local: LocalTime,
}

/// What the worker has been doing since the last tick.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WorkerState {
    /// This many programs were running.
    Computing(u32),
    /// No program was running. The reason applies unless the governor itself forbade computing.
    Waiting(Reason),
}

/// Decides how much the machine may compute, and accounts for its time. See the module's docs.
#[derive(Clone, Debug)]
pub struct Governor {
    limits: Limits,
    pub(crate) machine: Machine,
    watch: Watch,
    command: TimedCommand,
    budget: Budget,
    /// Network bytes since the last tick.
    moved_bytes: u64,
    /// The size of a result that the network budgets have no room for yet.
    pub(crate) postponed_bytes: u64,
    pub(crate) is_dedicated: bool,
    /// The peer-to-peer part of `moved_bytes`.
    exchanged: Exchanged,
    core_power: Power,
    yielded: YieldedCores,
    debouncer: Debouncer,
    /// The uptime at which the current pause began.
    paused_at: Option<Span>,
    last: Option<LastTick>,
    tally: Tally,
}

#[derive(Clone, Debug)]
struct LastTick {
    moment: Moment,
    readings: Readings,
    decision: Decision,
    /// Whether the cause has cleared, so that only the resume delay still restricts.
    is_cleared: bool,
}

impl Governor {
    /// Creates a governor that continues the `tally` of earlier processes.
    #[must_use]
    pub fn new(machine: Machine, limits: Limits, rules: Vec<Rule>, tally: Tally) -> Self {
        Self {
            limits,
            machine,
            watch: Watch::new(rules),
            command: TimedCommand::default(),
            budget: Budget::default(),
            moved_bytes: 0,
            postponed_bytes: 0,
            is_dedicated: false,
            exchanged: Exchanged::default(),
            core_power: CORE_POWER,
            yielded: YieldedCores::default(),
            debouncer: Debouncer::default(),
            paused_at: None,
            last: None,
            tally,
        }
    }

    /// Replaces the limits and rules from the next tick on. As an explicit action of the owner,
    /// this also ends any resume delay.
    pub fn adopt(&mut self, limits: Limits, rules: Vec<Rule>) {
        (self.limits, self.watch) = (limits, Watch::new(rules));
        self.postponed_bytes = 0;
        self.debouncer.cancel();
    }

    /// Sets the assumed power draw of a busy core.
    pub fn set_core_power(&mut self, power: Power) {
        self.core_power = power;
    }

    /// Sets the owner's command, which applies from the next tick on.
    pub fn set_command(&mut self, command: ControlCommand, uptime: Span) {
        self.command = TimedCommand::new(command, uptime);
        if command == ControlCommand::Resume {
            self.debouncer.cancel();
        }
    }

    /// The command in effect. For a snooze, it holds the remaining time.
    #[must_use]
    pub fn command(&self, uptime: Span) -> ControlCommand {
        self.command.current(uptime)
    }

    /// Restores the daily budget usage of an earlier process. Call it before the first tick.
    pub fn recall(&mut self, spent: Spent) {
        self.budget = Budget::restore(spent);
    }

    /// Today's budget usage; `None` before the first tick.
    #[must_use]
    pub fn spent(&self) -> Option<Spent> {
        self.budget.spent()
    }

    /// Records bytes sent or received.
    pub fn moved(&mut self, bytes: u64) {
        self.moved_bytes = self.moved_bytes.saturating_add(bytes);
    }

    /// Records peer-to-peer traffic. These bytes must also be passed to [`Self::moved`].
    pub fn exchanged(&mut self, exchanged: Exchanged) {
        self.exchanged = self.exchanged.plus(exchanged);
    }

    /// Records bytes written to disk.
    pub fn wrote(&mut self, bytes: u64) {
        self.budget.add_written(bytes);
    }

    /// Records the time since the last tick according to `state`, and makes a new decision. Call it
    /// about once a second.
    pub fn tick(&mut self, now: Moment, readings: &Readings, state: &WorkerState) -> Decision {
        self.account(now, state);
        let readings = self.add_in_use_fact(readings);
        self.watch.evaluate(now.uptime, now.local, &readings);
        self.update_budget(now);
        self.yielded.update(now.uptime, readings.gauge(&Gauge::LoadOfOthers));
        let (decision, is_cleared) = self.decide(now.uptime, &readings);
        self.last =
            Some(LastTick { moment: now, readings, decision: decision.clone(), is_cleared });
        decision
    }

    /// Today's network bytes, and the daily limit.
    #[must_use]
    pub fn network_today(&self) -> (u64, Option<u64>) {
        (self.budget.moved_bytes, self.limits.network_day_bytes)
    }

    /// The time accounting per day.
    #[must_use]
    pub const fn tally(&self) -> &Tally {
        &self.tally
    }

    /// The rules and their current state.
    #[must_use]
    pub const fn watch(&self) -> &Watch {
        &self.watch
    }

    /// Returns the decision, and whether its cause has already cleared.
    fn decide(&mut self, uptime: Span, readings: &Readings) -> (Decision, bool) {
        let command = self.command.current(uptime);
        let is_disk_budget_spent =
            self.limits.disk_day_bytes.is_some_and(|it| self.budget.written_bytes >= it);
        let inputs = Inputs {
            limits: &self.limits,
            machine: self.machine,
            command,
            watch: &self.watch,
            in_use: cause::in_use(&self.limits, readings),
            is_falling_asleep: readings.fact(&Fact::FallingAsleep) == Some(true),
            yielded: self.yielded,
            is_disk_budget_spent,
        };
        let unrestricted = inputs.unrestricted();
        let causes = inputs.causes();
        let target = causes.iter().fold(unrestricted, |min, cause| min.min(cause.allowed));
        let delay = cause::resume_delay(&causes, binding_cause(target, unrestricted, &causes));
        let granted = self.debouncer.grant(uptime, target, delay);
        self.paused_at = if granted.slots > 0 { None } else { self.paused_at.or(Some(uptime)) };
        let no_network = self.no_network();
        let reason = binding_cause(granted, unrestricted, &causes).map(|it| it.reason.clone());
        let is_cleared = reason.is_none();
        let decision = Decision {
            slots: granted.slots,
            cpu_percent: granted.cpu_percent,
            stop: stop_mode(&causes),
            memory: self.memory(uptime, &causes),
            fetches: granted.slots > 0 && no_network.is_none() && command != ControlCommand::Finish,
            no_network,
            no_downloads: is_disk_budget_spent,
            reason: if granted == unrestricted && granted.slots > 0 {
                None
            } else {
                reason.or_else(|| self.previous_reason())
            },
        };
        (decision, is_cleared)
    }

    fn previous_reason(&self) -> Option<Reason> {
        self.last.as_ref().and_then(|last| last.decision.reason.clone())
    }

    fn memory(&self, uptime: Span, causes: &[Cause]) -> Memory {
        let elapsed = self.paused_at.map(|since| uptime.minus(since));
        let is_long = elapsed.is_some_and(|elapsed| elapsed >= self.limits.memory_after);
        let is_needed = causes.iter().any(|cause| cause.needs_memory);
        match (is_needed, is_long) {
            (true, _) => Memory::RELEASE_ALL,
            (false, true) => Memory::RELEASE_CHECKPOINTED,
            (false, false) => Memory::KEEP_ALL,
        }
    }

    fn no_network(&self) -> Option<Reason> {
        let blocks_network = |action| matches!(action, Action::NoNetwork);
        let rule = self.watch.first(blocks_network).map(Reason::from_rule);
        rule.or_else(|| self.budget.exhausted(&self.limits, self.postponed_bytes))
    }

    pub(crate) fn traffic_left(&self) -> Option<(i64, u64)> {
        self.budget.traffic_left(&self.limits)
    }

    pub(crate) fn monthly_traffic(&self) -> (u64, Option<u64>) {
        (self.budget.month_bytes, self.limits.network_month_bytes)
    }

    pub(crate) fn knows_idle_time(&self) -> bool {
        self.last.as_ref().is_some_and(|last| last.readings.gauge(&Gauge::Idle).is_some())
    }

    pub(crate) fn counts_as_in_use(&self) -> bool {
        self.last.as_ref().is_none_or(|last| cause::in_use(&self.limits, &last.readings).is_some())
    }

    /// Adds [`Fact::InUse`], derived from the idle time.
    fn add_in_use_fact(&self, readings: &Readings) -> Readings {
        let mut readings = readings.clone();
        if readings.gauge(&Gauge::Idle).is_some() {
            let is_in_use = cause::in_use(&self.limits, &readings).is_some();
            readings.set_fact(Fact::InUse, is_in_use);
        }
        readings
    }

    /// Adds the network bytes to today's budget and tally.
    fn update_budget(&mut self, now: Moment) {
        let today = now.local.day;
        let bytes = std::mem::take(&mut self.moved_bytes);
        self.budget.roll_over(now.uptime, now.local);
        self.budget.add_transferred(bytes);
        if self.budget.exhausted(&self.limits, self.postponed_bytes).is_none() {
            self.postponed_bytes = 0;
        }
        self.tally.note_cost(today, Energy(0), bytes);
        self.tally.note_exchanged(today, std::mem::take(&mut self.exchanged));
    }

    fn account(&mut self, now: Moment, state: &WorkerState) {
        let Some(LastTick { moment, decision, readings, .. }) = &self.last else { return };
        let elapsed = now.uptime.minus(moment.uptime);
        let (used, cores) = match state {
            _ if elapsed > GAP_MAX => (Use::Waited(Reason::Asleep), 0),
            WorkerState::Computing(slots) => (Use::Donated, u64::from(*slots)),
            WorkerState::Waiting(reason) => (Use::Waited(wait_reason(reason, decision)), 0),
        };
        let share = u64::from(decision.cpu_percent);
        let core_time = Span(elapsed.0.saturating_mul(cores).saturating_mul(share) / 100);
        let gauge_value = |gauge| readings.gauge(gauge).and_then(|value| u64::try_from(value).ok());
        let others = gauge_value(&Gauge::LoadOfOthers).unwrap_or(0);
        let busy = Busy { ours: cores.saturating_mul(share) * 10, others };
        let power = busy.power(gauge_value(&Gauge::Power).map(Power), self.core_power);
        self.tally.note(now.local, elapsed, &used, core_time);
        self.tally.note_cost(now.local.day, power.over(elapsed), 0);
    }
}

/// The reason to record for idle time. A restriction in `decision` overrides the worker's `reason`.
fn wait_reason(reason: &Reason, decision: &Decision) -> Reason {
    let is_without_work = matches!(reason, Reason::NoWork | Reason::Fetching);
    let restriction = if decision.slots == 0 {
        decision.reason.as_ref()
    } else if is_without_work {
        // The worker lacks work because it may not download.
        decision.no_network.as_ref()
    } else {
        None
    };
    restriction.unwrap_or(reason).clone()
}

/// Programs stop immediately if any cause is urgent.
fn stop_mode(causes: &[Cause]) -> Stop {
    if causes.iter().any(|cause| cause.is_urgent) { Stop::AtOnce } else { Stop::AFTER_CHECKPOINT }
}

/// The first cause that allows no more than `amount`; `None` if it has cleared.
fn binding_cause(amount: Capacity, unrestricted: Capacity, causes: &[Cause]) -> Option<&Cause> {
    let limits_slots = amount.slots < unrestricted.slots || amount.slots == 0;
    causes.iter().find(|cause| {
        let allowed = cause.allowed.min(unrestricted);
        if limits_slots {
            allowed.slots <= amount.slots
        } else {
            allowed.cpu_percent <= amount.cpu_percent
        }
    })
}
