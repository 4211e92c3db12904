//! Carries messages between hosts and the coordinator, and schedules the coordinator's timers.
//!
//! A connection behaves like TCP: it delivers in order, and a lost message breaks it.

use manyhands_core::base::time::Span;

use super::{Stream, World};
use crate::coordinator::Outgoing;
use crate::event::{Assimilation, Event};
use crate::host::{Context, Host};
use crate::internal::{PollEvent, SchedulePoll};
use crate::message::{CloseReason, Downlink, Envelope, Uplink};

/// How long it takes to move validated outputs to their job.
const ASSIMILATION_DELAY: Span = Span::seconds(1);

/// How long both ends take to notice that a connection is broken.
const KEEPALIVE: Span = Span::seconds(30);

impl World<'_> {
    /// Transmits the messages in a host's outbox.
    pub(super) fn flush_host(&mut self, index: u32) {
        let connection = self.hosts[index as usize].connection();
        let stream = &mut self.streams[index as usize];
        if stream.connection != connection {
            *stream = Stream { connection, ..Stream::default() };
        }
        let mut host_messages = std::mem::take(&mut self.host_messages);
        host_messages.drain(..).for_each(|message| self.transmit(index, self.up(index, message)));
        self.host_messages = host_messages;
    }

    /// Transmits the coordinator's pending messages, and schedules its alarms and polls.
    pub(super) fn flush_coordinator(&mut self) {
        for outgoing in self.coordinator.take_outgoing() {
            match outgoing {
                Outgoing::Message { place: index, connection, message } => {
                    if connection == self.streams[index as usize].connection {
                        self.transmit(index, self.down(index, message));
                    }
                }
                Outgoing::Alarm(at) => self.queue.schedule(at.max(self.now), Event::Alarm),
                SchedulePoll { place: index, at } => self.queue.schedule(at, PollEvent(index)),
                Outgoing::Assimilate(units) => {
                    let boot = self.coordinator.boot();
                    let at = self.now.plus(ASSIMILATION_DELAY);
                    let batch = Box::new(Assimilation { boot, units });
                    self.queue.schedule(at, Event::Assimilate(batch));
                }
            }
        }
    }

    /// Whether this is the `Hello` of a connection that its host has since abandoned.
    pub(super) fn is_abandoned(&self, envelope: &Envelope<Uplink>) -> bool {
        let is_current = envelope.connection == self.streams[envelope.host as usize].connection;
        !is_current && matches!(envelope.message, Uplink::Hello { .. })
    }

    /// Passes a message to its host, unless the connection has ended.
    pub(super) fn deliver(&mut self, envelope: Envelope<Downlink>) {
        let Envelope { boot, host: index, connection, message } = envelope;
        let is_current = connection == self.hosts[index as usize].connection();
        let is_close = matches!(message, Downlink::Closed { .. });
        if is_current && (is_close || boot == self.coordinator.boot()) {
            self.with_host(index, |host, cx| host.receive(message, cx));
        }
    }

    /// Runs `f` and any due work on a host, schedules its next wakeup and sends its messages.
    pub(super) fn with_host(&mut self, index: u32, f: impl FnOnce(&mut Host, &mut Context<'_>)) {
        let host = &mut self.hosts[index as usize];
        let population = &self.scenario.hosts[host.population()];
        let mut cx = Context {
            now: self.now,
            place: index,
            population,
            population_index: host.population(),
            heartbeat: self.scenario.heartbeat(population),
            is_calm: self.faults_stopped,
            workload: &self.workload,
            rings: &mut self.rings,
            habits: &mut self.forecasts,
            calendars: &mut self.calendars,
            known: &mut self.completed_units,
            tally: &mut self.tallies[host.population()],
            out: &mut self.host_messages,
        };
        f(host, &mut cx);
        host.run_due_work(&mut cx);
        self.uptime.record(index, host.can_compute(), self.now);
        if let Some(at) = host.next_wake(&cx) {
            self.queue.schedule(at, Event::Wake(index));
        }
        self.flush_host(index);
    }

    fn transmit(&mut self, index: u32, message: Event) {
        if self.streams[index as usize].is_broken {
            return;
        }
        let mut delays = self.network.send();
        let Some(delay) = delays.next() else {
            self.streams[index as usize].is_broken = true;
            let closed = Downlink::Closed { why: CloseReason::Lost };
            self.schedule_arrival(index, self.up(index, Uplink::Bye), KEEPALIVE);
            return self.schedule_arrival(index, self.down(index, closed), KEEPALIVE);
        };
        if delays.next().is_some() {
            self.schedule_arrival(index, message.clone(), delay);
        }
        self.schedule_arrival(index, message, delay);
    }

    fn schedule_arrival(&mut self, index: u32, message: Event, delay: Span) {
        let direction = usize::from(matches!(message, Event::Down(_)));
        let last_at = &mut self.streams[index as usize].arrives_at[direction];
        let at = last_at.unwrap_or(self.now).max(self.now.plus(delay));
        *last_at = Some(at);
        self.queue.schedule(at, message);
    }

    fn up(&self, index: u32, message: Uplink) -> Event {
        Event::Up(self.envelope(index, message))
    }

    fn down(&self, index: u32, message: Downlink) -> Event {
        Event::Down(self.envelope(index, message))
    }

    fn envelope<Message>(&self, host: u32, message: Message) -> Box<Envelope<Message>> {
        let connection = self.streams[host as usize].connection;
        Box::new(Envelope { boot: self.coordinator.boot(), host, connection, message })
    }
}
