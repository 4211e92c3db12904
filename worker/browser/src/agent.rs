//! The browser worker's agent: drives the protocol state machine with messages from `web/agent.js`.

mod blobs;
mod io;
mod job;
mod link;
mod report;
mod resources;
mod slots;
mod spool;
mod status;
mod tasks;

use std::rc::Rc;

use manyhands_core::base::key::Key;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::host::availability::AvailabilityForecast;
use manyhands_core::host::browser::SLOTS_MAX;
use manyhands_core::worker::protocol::{
    Action, Conditions, Config, Event, Network, Protocol, Recovered,
};
use manyhands_proto::identity::Identity;

use self::io::Io;
use self::link::Link;
use self::resources::Browser;
use self::slots::Slots;
use self::spool::Spool;
use self::status::Status;
use self::tasks::{Completion, Tasks};
use crate::envelope::Envelope;

/// A tab is expected to stay open for as long as it already has, and for at least this long.
const EXPECTED_UPTIME_MIN: Span = Span::minutes(1);

/// The share of a unit's deadline for which a tab is expected to be open, in millionths.
const AVAILABLE_PPM: u32 = 100_000;

/// How long a pause waits for checkpoints and acknowledgements.
const STOP_TIMEOUT: Span = Span::seconds(4);

/// One tab's worker, which lives from a start until the next pause.
#[derive(Debug)]
pub struct Agent {
    io: Rc<Io>,
    config: Config,
    protocol: Protocol<Browser>,
    /// Whether the spool's blobs have been read. The agent does nothing else until then.
    is_recovered: bool,
    link: Link,
    spool: Spool,
    slots: Slots,
    tasks: Tasks,
    status: Status,
    started_at: Timestamp,
    stops_at: Option<Timestamp>,
}

impl Agent {
    /// Creates the agent from the start message: `number` is the slot count, `text` is the site's
    /// origin, and the body holds a 32-byte key, 16 random bytes and the saved spool.
    ///
    /// # Panics
    /// If the body is too short.
    #[must_use]
    pub fn new(start: &Envelope, now: Timestamp) -> Self {
        let (seed, rest) = start.body.split_first_chunk().expect("a key");
        let (random, saved) = rest.split_first_chunk::<16>().expect("random bytes");
        let (identity, slots) = (Identity::from_seed(seed), start.number.clamp(1, SLOTS_MAX));
        let config = Config {
            key: Key(*identity.public_key().as_bytes()),
            slots,
            checkpoint_upload_bytes_max: 0,
            // A tab never self-assigns units during an outage.
            choose_after: None,
            seed: random.first_chunk().copied().map_or(0, u64::from_le_bytes),
        };
        let (io, spool) = (Rc::new(Io::default()), Spool::open(saved));
        let mut tasks = Tasks::new(Rc::clone(&io));
        tasks.recover(&spool);
        Self {
            protocol: Protocol::new(&config, Recovered::default(), now),
            is_recovered: false,
            link: Link::new(Rc::clone(&io), identity, start.text.clone(), *random, slots),
            slots: Slots::new(Rc::clone(&io), slots),
            status: Status::default(),
            started_at: now,
            stops_at: None,
            io,
            config,
            spool,
            tasks,
        }
    }

    /// Handles a message from the script, and returns the messages to send to it.
    pub fn handle(&mut self, message: Envelope, now: Timestamp) -> Vec<Envelope> {
        let is_tick = message.topic == "tick";
        match message.topic.as_str() {
            "done" => self.io.complete(message.number, Ok(message.body)),
            "refused" => self.io.fail(message.number, message.text),
            "frame" => self.link.on_frame(message.body, &mut self.protocol, now),
            "closed" => self.link.on_closed(&mut self.protocol, now),
            "saved" => self.protocol.handle(self.spool.on_saved(message.text, now), now),
            "pause" => {
                self.stops_at.get_or_insert_with(|| now.plus(STOP_TIMEOUT));
                self.protocol.handle(Event::Drain, now);
                self.slots.stop_all(now);
            }
            "login" => self.tasks.log_in(),
            "tick" => {}
            _ => self.slots.on_message(message, &mut self.protocol, now),
        }
        self.advance(now);
        let is_idle = self.protocol.is_quiescent() && self.spool.is_saved() && self.slots.is_idle();
        let is_delivered = self.protocol.is_delivered() || !self.link.is_attached();
        let has_stopped = self.stops_at.is_some_and(|at| now >= at || is_idle && is_delivered);
        if is_tick || has_stopped {
            let status = self.status.json(&self.protocol, &self.link, &self.slots, now);
            self.io.send(Envelope::new("status", 0, &status, Vec::new()));
        }
        if has_stopped {
            self.io.send(Envelope::bare("paused", 0));
        }
        self.io.take_outbox()
    }

    fn advance(&mut self, now: Timestamp) {
        self.slots.enforce_deadlines(&mut self.protocol, now);
        self.finish_tasks(now);
        if !self.is_recovered {
            return;
        }
        let expected_uptime = Some(now.since(self.started_at).max(EXPECTED_UPTIME_MIN));
        let forecast =
            AvailabilityForecast { available_ppm: AVAILABLE_PPM, stretch: expected_uptime };
        self.protocol.set_conditions(Conditions {
            slots: Some(self.config.slots),
            offline_slots: 0,
            requests_leases: true,
            returns_queue: false,
            network: Network::Allowed,
            outlook: forecast,
        });
        self.link.connect_if_due(now);
        if self.link.is_attached() && self.status.is_due(now) {
            self.tasks.fetch_totals();
        }
        loop {
            while let Some(action) = self.protocol.poll_action(now) {
                self.perform(action);
            }
            if !self.finish_tasks(now) {
                break;
            }
        }
        self.slots.start_runs(&mut self.protocol, now);
        self.spool.save(&self.io, now);
        while let Some(message) = self.protocol.poll_message(now) {
            self.link.send(message);
        }
    }

    fn perform(&mut self, action: Action<Browser>) {
        match action {
            Action::Persist(change) => self.spool.apply(change),
            Action::Spawn(id, task) => self.tasks.spawn(id, task, self.link.inline_bytes_max()),
            Action::Cancel(id) => self.tasks.cancel(id),
            Action::Kill(replica) => self.slots.kill(replica),
            Action::Delete(blob) => blobs::remove(&self.io, &blob),
            Action::ShowError(message) => self.status.error = Some(message),
            // The script bounds the cache, every read is verified, and a tab has no peers.
            Action::Evict(_)
            | Action::VerifyCache
            | Action::Subscribe(_)
            | Action::Publish(_)
            | Action::Log(..) => {}
        }
    }

    /// Polls the tasks. Returns whether any has finished.
    fn finish_tasks(&mut self, now: Timestamp) -> bool {
        let finished = self.tasks.poll();
        let has_finished = !finished.is_empty();
        for completion in finished {
            match completion {
                Completion::Recovered(recovered) => {
                    self.protocol = Protocol::new(&self.config, recovered, now);
                    self.is_recovered = true;
                    if self.stops_at.is_some() {
                        self.protocol.handle(Event::Drain, now);
                    }
                }
                Completion::Task(id, result) => {
                    self.protocol.handle(Event::Finished(id, result), now)
                }
                Completion::Login(link) => {
                    self.io.send(Envelope::new("login", 0, &link.unwrap_or_default(), Vec::new()));
                }
                Completion::Totals(host) => self.status.set_totals(host.map(|it| *it)),
            }
        }
        has_finished
    }
}
