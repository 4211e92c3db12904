//! A virtual host: a machine that is switched on and off, and runs a worker.
//!
//! The worker is the production state machine, [`manyhands_core::worker::protocol`]. `process`
//! drives it against a model of slots and of a disk, and `attack` wraps it to make a host deviate.

mod attack;
mod connect;
mod context;
mod disk;
mod habits;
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
#[doc(hidden)]
pub use self::context::Context as Around;
pub use self::context::{Context, Known};
use self::disk::Virtual;
pub use self::habits::Habits;
use self::power::NEVER;
pub use self::power::Power;
use self::process::Process;
use crate::chance::Chance;
use crate::message::{Downlink, Ending, Uplink};
use crate::scenario::Time;
use crate::world::ALLOCATION_BYTES;

/// How long a worker that shuts down waits for its reports to be acknowledged.
const DRAIN_GRACE: Span = Span::seconds(30);

/// How long a process takes from its start to its first connection.
const STARTUP: Span = Span(1);

/// One host.
#[derive(Debug)]
pub struct Host {
    /// Its index among all hosts.
    place: u32,
    population: u16,
    /// How often it has taken a new identity.
    rebirths: u32,
    /// Whether the coordinator has welcomed the current identity.
    is_enrolled: bool,
    chance: Chance,
    power: Power,
    dialer: Dialer,
    /// From when it joins until it leaves.
    process: Option<Box<Process>>,
    state: State,
    leaves_at: Timestamp,
    /// Until when its time is accounted for.
    computed_until: Timestamp,
    /// When it is on the agenda; [`NEVER`] if it is not.
    wake_at: Timestamp,
}

/// Whether the worker's process is alive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    Running,
    Draining { until: Timestamp },
    Stopped,
}

impl Host {
    /// A host that joins at `join_at`.
    #[must_use]
    pub fn new(place: u32, population: u16, join_at: Timestamp, chance: Chance) -> Self {
        Self {
            place,
            population,
            rebirths: 0,
            is_enrolled: false,
            chance,
            power: Power::Off { until: join_at },
            dialer: Dialer::new(join_at),
            process: None,
            state: State::Stopped,
            leaves_at: NEVER,
            computed_until: join_at,
            wake_at: join_at,
        }
    }

    /// The index of its population in the scenario.
    #[must_use]
    pub fn population(&self) -> usize {
        self.population.into()
    }

    /// The number of its newest connection.
    #[must_use]
    pub fn connection(&self) -> u32 {
        self.dialer.connection
    }

    /// Its current identity.
    #[must_use]
    pub fn key(&self) -> Key {
        context::key(self.place, self.rebirths)
    }

    /// The memory that its leases take in the lease table.
    #[must_use]
    pub fn bytes_of_leases(&self) -> usize {
        let leases = self.process.as_deref().map_or(0, Process::leases);
        leases * (size_of::<Lease<Virtual>>() + ALLOCATION_BYTES)
    }

    /// The time that it has spent on runs that have not ended.
    #[must_use]
    pub fn begun(&self) -> Span {
        self.process.as_deref().map_or(Span::ZERO, Process::computed)
    }

    /// Whether its owner uses it, so that its runs are paused.
    #[must_use]
    pub fn is_paused(&self) -> bool {
        matches!(self.power, Power::Paused { .. })
    }

    /// Whether it could compute now.
    #[must_use]
    pub fn can_compute(&self) -> bool {
        matches!(self.power, Power::On { .. })
    }

    /// Receives a message from the coordinator.
    pub fn hear(&mut self, message: Downlink, cx: &mut Context<'_>) {
        self.pass_time(cx);
        match (message, self.dialer.link) {
            (Downlink::Welcome(_), Link::Dialing { .. }) => {
                cx.tally.identities += u64::from(!std::mem::replace(&mut self.is_enrolled, true));
                self.dialer.on_welcome();
                let (heartbeat, batch_max) = (cx.heartbeat, BATCH_MAX);
                self.handle(
                    Event::Connected(Welcome { heartbeat, batch_max, takes_back: true }),
                    cx,
                );
            }
            (Downlink::Message(message), Link::Up) => self.handle(Event::Received(message), cx),
            (Downlink::Closed { why }, Link::Dialing { .. } | Link::Up) => {
                self.dialer.on_failed(&mut self.chance, cx.now);
                self.handle(Event::Disconnected, cx);
                if let Ending::Suspended { rest } = why {
                    self.on_suspended(rest, cx);
                }
            }
            _ => {}
        }
    }

    /// Does whatever is due.
    pub fn take_turn(&mut self, cx: &mut Context<'_>) {
        self.pass_time(cx);
        if self.power.until() <= cx.now {
            self.switch_power(cx);
        }
        let (slots, key) = (self.slots(cx), self.key());
        let Some(process) = self.process.as_mut().filter(|_| self.state != State::Stopped) else {
            return;
        };
        if self.state == State::Running && self.dialer.due_at().is_some_and(|at| at <= cx.now) {
            let message = if self.dialer.is_closed() {
                self.dialer.dial(cx.now);
                Uplink::Hello { key, hello: process.hello() }
            } else {
                self.dialer.on_failed(&mut self.chance, cx.now);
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

    /// All faults stop: a machine that is off comes back, and one that is on stays on.
    pub fn calm(&mut self, cx: &mut Context<'_>) {
        self.pass_time(cx);
        self.leaves_at = NEVER;
        cx.calendars.forget(self.place);
        if self.power.is_on() {
            self.power = Power::On { until: NEVER };
        } else if self.power != Power::Gone && self.process.is_some() {
            self.power = Power::Off { until: cx.now };
        }
    }

    /// Whether it was to wake up now. If not, an earlier wakeup has replaced this one.
    pub fn is_awaited(&mut self, now: Timestamp) -> bool {
        let is_awaited = self.wake_at == now;
        if is_awaited {
            self.wake_at = NEVER;
        }
        is_awaited
    }

    /// When to wake it, unless it is on the agenda for then or earlier.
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

    fn handle(&mut self, event: Event<Virtual>, cx: &mut Context<'_>) {
        if let Some(process) = &mut self.process {
            process.handle(event, cx);
        }
    }

    /// Accounts for the time since the last call.
    fn pass_time(&mut self, cx: &mut Context<'_>) {
        let Some(process) = self.process.as_mut().filter(|_| self.power.is_on()) else { return };
        let elapsed = cx.now.since(std::mem::replace(&mut self.computed_until, cx.now));
        let is_free = matches!(self.power, Power::On { .. });
        cx.habits.note(self.place, elapsed, is_free);
        if is_free && elapsed > Span::ZERO {
            process.compute(elapsed, cx);
        }
    }

    fn switch_power(&mut self, cx: &mut Context<'_>) {
        if let Some(mean) = cx.population.lifetime.filter(|_| self.process.is_none()) {
            self.leaves_at = cx.now.plus(self.chance.wait(mean.span()));
        }
        let was_on = self.power.is_on();
        self.power = self.power.next(self.leaves_at, &mut self.chance, cx);
        if self.power.is_on() && !was_on {
            if cx.population.tells_outlook {
                cx.habits.begin(self.place, cx.now.since(self.computed_until));
            }
            self.computed_until = cx.now;
            self.stop_process(cx);
            self.start_process(cx);
        } else if let Some(process) =
            self.process.as_mut().filter(|_| was_on && !self.power.is_on())
        {
            let is_clean = self.chance.happens(cx.population.faults.clean_shutdown.get());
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
                let chance = Chance::new(self.chance.next_u64());
                self.process = Some(Box::new(Process::install(self.key(), chance, cx)));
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

    /// Most hosts wait until the suspension ends, or leave. An attacker may take a new identity.
    fn on_suspended(&mut self, rest: Option<Span>, cx: &mut Context<'_>) {
        cx.tally.suspended += 1;
        let returns_after = cx.population.attack.returns_after.map(Time::span);
        let Some(pause) = returns_after.or(rest).filter(|_| self.power != Power::Gone) else {
            self.power = Power::Gone;
            return self.stop_process(cx);
        };
        if let Some(mut process) = self.process.take() {
            process.uninstall(cx);
        }
        let place = self.place;
        cx.ring().into_iter().for_each(|ring| ring.forget(place));
        if returns_after.is_some() {
            (self.rebirths, self.is_enrolled) = (self.rebirths + 1, false);
        }
        if cx.population.hours.is_none() {
            self.power = Power::On { until: self.leaves_at };
        }
        self.start_process(cx);
        self.dialer.link = Link::None { dial_at: cx.now.plus(pause) };
    }
}
