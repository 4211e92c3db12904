//! Carries messages between hosts and coordinator, and schedules the coordinator's effects.
//!
//! A connection behaves like TCP: it delivers in order, and a lost message breaks it.

use manyhands_core::base::time::{Span, Timestamp};

use super::{World, position};
use crate::agenda::{Assimilation, Event};
use crate::coordinator::Outgoing;
use crate::message::{Downlink, Ending, Envelope, Uplink};

/// How long it takes until outputs are in their job's hands.
const ASSIMILATE_MS: Span = Span::seconds(1);

/// How long both ends take to notice that a connection is broken.
const KEEPALIVE: Span = Span::seconds(30);

/// A host's newest connection.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Stream {
    connection: u32,
    is_broken: bool,
    /// When the last message arrives at the coordinator, and when at the host.
    arrives_at: [Option<Timestamp>; 2],
}

impl World<'_> {
    /// Sends what the host at `place` has said.
    pub(super) fn send_up(&mut self, place: u32) {
        let connection = self.hosts[position(place)].connection();
        let stream = &mut self.streams[position(place)];
        if stream.connection != connection {
            *stream = Stream { connection, ..Stream::default() };
        }
        let mut said = std::mem::take(&mut self.said);
        said.drain(..).for_each(|message| self.transmit(place, self.up(place, message)));
        self.said = said;
    }

    /// Sends what the coordinator has to say, and notes what it asked for.
    pub(super) fn send_out(&mut self) {
        for outgoing in self.coordinator.take_out() {
            match outgoing {
                Outgoing::Message { place, connection, message } => {
                    if connection == self.streams[position(place)].connection {
                        self.transmit(place, self.down(place, message));
                    }
                }
                Outgoing::Alarm(at) => self.agenda.put(at.max(self.now), Event::Alarm),
                Outgoing::Look { place, at } => self.agenda.put(at, Event::Look(place)),
                Outgoing::Assimilate(units) => {
                    let boot = self.coordinator.boot();
                    let at = self.now.plus(ASSIMILATE_MS);
                    let way = Box::new(Assimilation { boot, units });
                    self.agenda.put(at, Event::Assimilate(way));
                }
            }
        }
    }

    /// Whether this opens a connection that its host has given up, so that the handshake fails.
    pub(super) fn is_abandoned(&self, envelope: &Envelope<Uplink>) -> bool {
        let is_current = envelope.connection == self.streams[position(envelope.host)].connection;
        !is_current && matches!(envelope.message, Uplink::Hello { .. })
    }

    /// Hands a message to its host, unless the connection has ended.
    pub(super) fn deliver(&mut self, envelope: Envelope<Downlink>) {
        let Envelope { boot, host: place, connection, message } = envelope;
        let is_current = connection == self.hosts[position(place)].connection();
        let is_close = matches!(message, Downlink::Closed { .. });
        if is_current && (is_close || boot == self.coordinator.boot()) {
            self.with_host(place, |host, cx| host.hear(message, cx));
        }
    }

    fn transmit(&mut self, place: u32, message: Event) {
        if self.streams[position(place)].is_broken {
            return;
        }
        let mut delays = self.network.send();
        let Some(delay) = delays.next() else {
            self.streams[position(place)].is_broken = true;
            let closed = Downlink::Closed { why: Ending::Lost };
            self.arrive(place, self.up(place, Uplink::Bye), KEEPALIVE);
            return self.arrive(place, self.down(place, closed), KEEPALIVE);
        };
        if delays.next().is_some() {
            self.arrive(place, message.clone(), delay);
        }
        self.arrive(place, message, delay);
    }

    fn arrive(&mut self, place: u32, message: Event, delay: Span) {
        let direction = usize::from(matches!(message, Event::Down(_)));
        let last_at = &mut self.streams[position(place)].arrives_at[direction];
        let at = last_at.unwrap_or(self.now).max(self.now.plus(delay));
        *last_at = Some(at);
        self.agenda.put(at, message);
    }

    fn up(&self, place: u32, message: Uplink) -> Event {
        Event::Up(self.envelope(place, message))
    }

    fn down(&self, place: u32, message: Downlink) -> Event {
        Event::Down(self.envelope(place, message))
    }

    fn envelope<Message>(&self, host: u32, message: Message) -> Box<Envelope<Message>> {
        let connection = self.streams[position(host)].connection;
        Box::new(Envelope { boot: self.coordinator.boot(), host, connection, message })
    }
}
