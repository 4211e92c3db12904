//! A simulated host: a machine that is switched on and off, and runs a worker.
//!
//! The worker is the production state machine, [`manyhands_core::worker::protocol`]. `process`
//! drives it against a model of slots and a disk, and `attack` wraps it to model attackers.

mod attack;
mod connect;
mod context;
mod disk;
mod forecasts;
mod power;
mod process;
mod slots;

use manyhands_core::base::key::Key;
use manyhands_core::base::limits::BATCH_MAX;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::worker::protocol::{Event, Lease, Welcome};
use rand_core::Rng as _;

use self::connect::Dialer;
pub use self::connect::Link;
pub use self::context::{CompletedUnits, Context};
use self::disk::SimIo;
pub use self::forecasts::Forecasts;
use self::power::NEVER;
pub use self::power::Power;
use self::process::Process;
#[doc(hidden)]
pub use crate::compat::{Around, Habits, Known};
use crate::message::{CloseReason, Downlink, Uplink};
use crate::random::SimRng;
use crate::scenario::Time;

/// The assumed overhead of a heap allocation. The allocator has eight size classes per doubling.
pub(crate) const ALLOCATION_BYTES: usize = 8;

/// How long a worker waits at shutdown for its reports to be acknowledged.
const DRAIN_GRACE: Span = Span::seconds(30);

/// The delay between a process's start and its first connection attempt.
const STARTUP: Span = Span(1);

/// A machine with its worker and its connection to the coordinator.
#[derive(Debug)]
pub struct Host {
    /// The host's position among all hosts of the simulation.
    index: u32,
    population: u16,
    identity_changes: u32,
    /// Whether the coordinator has accepted the current identity.
    is_enrolled: bool,
    rng: SimRng,
    power: Power,
    dialer: Dialer,
    /// `None` before the host joins and after it leaves permanently.
    process: Option<Box<Process>>,
    state: State,
    leaves_at: Timestamp,
    /// The time up to which the host's runs have been advanced.
    accounted_until: Timestamp,
    /// The time of the host's scheduled wakeup, or [`NEVER`].
    wake_at: Timestamp,
}

/// The state of the worker's process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    Running,
    Draining { until: Timestamp },
    Stopped,
}

impl Host {
    /// Creates a host that joins the grid at `join_at`.
    #[must_use]
    pub fn new(index: u32, population: u16, join_at: Timestamp, rng: SimRng) -> Self {
        Self {
            index,
            population,
            identity_changes: 0,
            is_enrolled: false,
            rng,
            power: Power::Off { until: join_at },
            dialer: Dialer::new(join_at),
            process: None,
            state: State::Stopped,
            leaves_at: NEVER,
            accounted_until: join_at,
            wake_at: join_at,
        }
    }

    /// The index of the host's population in the scenario.
    #[must_use]
    pub fn population(&self) -> usize {
        self.population.into()
    }

    /// The number of the host's latest connection.
    #[must_use]
    pub fn connection(&self) -> u32 {
        self.dialer.connection
    }

    /// The key of the host's current identity.
    #[must_use]
    pub fn key(&self) -> Key {
        context::key(self.index, self.identity_changes)
    }

    /// The memory used by the worker's lease table.
    #[must_use]
    pub fn bytes_of_leases(&self) -> usize {
        let leases = self.process.as_deref().map_or(0, Process::lease_count);
        leases * (size_of::<Lease<SimIo>>() + ALLOCATION_BYTES)
    }

    /// The time spent on runs that are still in progress.
    #[must_use]
    pub fn unfinished_run_time(&self) -> Span {
        self.process.as_deref().map_or(Span::ZERO, Process::unfinished_run_time)
    }

    /// Whether runs are paused because the owner is using the machine.
    #[must_use]
    pub fn is_paused(&self) -> bool {
        matches!(self.power, Power::Paused { .. })
    }

    /// Whether the machine is on and not in use.
    #[must_use]
    pub fn can_compute(&self) -> bool {
        matches!(self.power, Power::On { .. })
    }

    /// Handles a message from the coordinator.
    pub fn receive(&mut self, message: Downlink, cx: &mut Context<'_>) {
        self.advance_time(cx);
        match (message, self.dialer.link) {
            (Downlink::Welcome(_), Link::Dialing { .. }) => {
                cx.tally.identities += u64::from(!std::mem::replace(&mut self.is_enrolled, true));
                self.dialer.on_welcome();
                let heartbeat = cx.heartbeat;
                let batch_max = BATCH_MAX;
                let welcome = Welcome { heartbeat, batch_max, takes_back: true };
                self.handle(Event::Connected(welcome), cx);
            }
            (Downlink::Message(message), Link::Up) => self.handle(Event::Received(message), cx),
            (Downlink::Closed { why: reason }, Link::Dialing { .. } | Link::Up) => {
                self.dialer.on_failure(&mut self.rng, cx.now);
                self.handle(Event::Disconnected, cx);
                if let CloseReason::Suspended { rest: duration } = reason {
                    self.on_suspended(duration, cx);
                }
            }
            _ => {}
        }
    }

    /// Performs the power changes, connection attempts and worker actions that are due.
    pub fn run_due_work(&mut self, cx: &mut Context<'_>) {
        self.advance_time(cx);
        if self.power.until() <= cx.now {
            self.switch_power(cx);
        }
        let slots = self.slots(cx);
        let key = self.key();
        let Some(process) = self.process.as_mut().filter(|_| self.state != State::Stopped) else {
            return;
        };
        if self.state == State::Running && self.dialer.due_at().is_some_and(|at| at <= cx.now) {
            let message = if self.dialer.is_closed() {
                self.dialer.dial(cx.now);
                Uplink::Hello { key, hello: process.hello() }
            } else {
                self.dialer.on_failure(&mut self.rng, cx.now);
                Uplink::Bye
            };
            cx.out.push(message);
        }
        let has_crashed = process.drive(slots, cx).is_err();
        let is_drained = matches!(self.state, State::Draining { until }
            if until <= cx.now || process.is_drained());
        if has_crashed || is_drained {
            self.stop_process(cx);
            if self.power.is_on() {
                self.start_process(cx);
            }
        }
    }

    /// Ends all faults: the machine is switched on if it is off, and then stays on.
    pub fn stop_faults(&mut self, cx: &mut Context<'_>) {
        self.advance_time(cx);
        self.leaves_at = NEVER;
        cx.calendars.remove(self.index);
        if self.power.is_on() {
            self.power = Power::On { until: NEVER };
        } else if self.power != Power::Gone && self.process.is_some() {
            self.power = Power::Off { until: cx.now };
        }
    }

    /// Consumes the wakeup scheduled for `now`. Returns `false` if an earlier one replaced it.
    pub fn take_wakeup(&mut self, now: Timestamp) -> bool {
        let is_due = self.wake_at == now;
        if is_due {
            self.wake_at = NEVER;
        }
        is_due
    }

    /// Returns the time of the next wakeup, unless one is already scheduled for then or earlier.
    pub fn next_wake(&mut self, cx: &Context<'_>) -> Option<Timestamp> {
        let process_at = || self.process.as_ref()?.due_at(self.slots(cx), cx);
        let due = match self.state {
            State::Running => [process_at(), self.dialer.due_at()],
            State::Draining { until } => [process_at(), Some(until)],
            State::Stopped => [None, None],
        };
        let due_at = due.into_iter().flatten().fold(self.power.until(), Ord::min).max(cx.now);
        (due_at < self.wake_at).then(|| {
            self.wake_at = due_at;
            due_at
        })
    }

    fn slots(&self, cx: &Context<'_>) -> u16 {
        if self.can_compute() { cx.population.slots } else { 0 }
    }

    fn handle(&mut self, event: Event<SimIo>, cx: &mut Context<'_>) {
        if let Some(process) = &mut self.process {
            process.handle(event, cx);
        }
    }

    /// Advances the runs and the availability model (`habits`) by the time since the last call.
    fn advance_time(&mut self, cx: &mut Context<'_>) {
        let Some(process) = self.process.as_mut().filter(|_| self.power.is_on()) else { return };
        let elapsed = cx.now.since(std::mem::replace(&mut self.accounted_until, cx.now));
        let is_free = matches!(self.power, Power::On { .. });
        cx.habits.record(self.index, elapsed, is_free);
        if is_free && elapsed > Span::ZERO {
            process.compute(elapsed, cx);
        }
    }

    fn switch_power(&mut self, cx: &mut Context<'_>) {
        if let Some(mean) = cx.population.lifetime.filter(|_| self.process.is_none()) {
            self.leaves_at = cx.now.plus(self.rng.exponential(mean.span()));
        }
        let was_on = self.power.is_on();
        self.power = self.power.next(self.leaves_at, &mut self.rng, cx);
        if self.power.is_on() && !was_on {
            // This population sends availability forecasts.
            if cx.population.sends_forecasts() {
                cx.habits.on_power_on(self.index, cx.now.since(self.accounted_until));
            }
            self.accounted_until = cx.now;
            self.stop_process(cx);
            self.start_process(cx);
        } else if let Some(process) =
            self.process.as_mut().filter(|_| was_on && !self.power.is_on())
        {
            let is_clean = self.rng.happens(cx.population.faults.clean_shutdown.get());
            if is_clean && self.dialer.link == Link::Up {
                process.drain(cx);
                self.state = State::Draining { until: cx.now.plus(DRAIN_GRACE) };
            } else {
                process.before_power_cut(cx);
                self.stop_process(cx);
            }
        }
    }

    fn start_process(&mut self, cx: &Context<'_>) {
        match &mut self.process {
            Some(process) => process.restart(cx),
            None => {
                let rng = SimRng::new(self.rng.next_u64());
                self.process = Some(Box::new(Process::install(self.key(), rng, cx)));
            }
        }
        self.state = State::Running;
        self.dialer.link = Link::None { dial_at: cx.now.plus(STARTUP) };
    }

    fn stop_process(&mut self, cx: &mut Context<'_>) {
        if !self.dialer.is_closed() {
            cx.out.push(Uplink::Bye);
            self.dialer.link = Link::None { dial_at: NEVER };
        }
        self.state = State::Stopped;
        if let Some(mut process) = self.process.take_if(|_| self.power == Power::Gone) {
            process.uninstall(cx);
        } else if let Some(process) = &mut self.process {
            process.kill(cx);
        }
    }

    /// Waits for a suspension to end, or leaves if it is permanent. An attacker may rejoin under a
    /// new identity instead.
    fn on_suspended(&mut self, duration: Option<Span>, cx: &mut Context<'_>) {
        cx.tally.suspended += 1;
        let returns_after = cx.population.attack.returns_after.map(Time::span);
        let Some(pause) = returns_after.or(duration).filter(|_| self.power != Power::Gone) else {
            self.power = Power::Gone;
            return self.stop_process(cx);
        };
        if let Some(mut process) = self.process.take() {
            process.uninstall(cx);
        }
        cx.ring().into_iter().for_each(|ring| ring.clear_at_risk(self.index));
        if returns_after.is_some() {
            (self.identity_changes, self.is_enrolled) = (self.identity_changes + 1, false);
        }
        if cx.population.hours.is_none() {
            self.power = Power::On { until: self.leaves_at };
        }
        self.start_process(cx);
        self.dialer.link = Link::None { dial_at: cx.now.plus(pause) };
    }
}
