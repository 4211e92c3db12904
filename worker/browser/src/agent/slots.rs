//! Assigns runs to the slots' Web Workers, and turns their messages into events.

use std::rc::Rc;

use manyhands_core::base::id::ReplicaId;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::internal::{Logs, RunDuration};
use manyhands_core::job::requirement::Kind;
use manyhands_core::worker::protocol::{Event, Failure, FailureKind, Protocol, Run, RunEvent};
use manyhands_sandbox::HostErrorKind;
use prost::Message as _;

use super::io::{Io, host_error};
use super::resources::Browser;
use crate::envelope::Envelope;
use crate::order::{Checkpoint, Finished};

/// How long a step program may take to save its state before it is killed.
const CHECKPOINT_TIMEOUT: Span = Span::seconds(2);

#[derive(Debug)]
pub(super) struct Assignment {
    pub(super) replica: ReplicaId,
    /// The step from which the run started. `None` until it has started.
    pub(super) first_step: Option<u64>,
    pub(super) started_at: Timestamp,
    /// When the run is killed: at its time limit, or shortly after a pause.
    deadline: Timestamp,
    can_checkpoint: bool,
}

#[derive(Debug)]
pub(super) struct Slots {
    io: Rc<Io>,
    slots: Vec<Option<Assignment>>,
    is_stopping: bool,
    /// The number of finished runs.
    pub(super) finished: u64,
}

impl Slots {
    pub(super) fn new(io: Rc<Io>, count: u32) -> Self {
        Self { io, slots: (0..count).map(|_| None).collect(), is_stopping: false, finished: 0 }
    }

    pub(super) fn running(&self) -> impl Iterator<Item = &Assignment> {
        self.slots.iter().flatten()
    }

    pub(super) fn is_idle(&self) -> bool {
        self.running().next().is_none()
    }

    pub(super) fn start_runs(&mut self, protocol: &mut Protocol<Browser>, now: Timestamp) {
        for (number, slot) in (0..).zip(&mut self.slots).filter(|(_, slot)| slot.is_none()) {
            let Some(Run { grant, job, inputs }) = protocol.start_run() else { return };
            let draft = job.manifest.draft();
            self.io.send(Envelope::new("run", number, &job.program, inputs.encode_to_vec()));
            *slot = Some(Assignment {
                replica: grant.lease.replica,
                first_step: None,
                started_at: now,
                deadline: now.plus(draft.policy.cpu_ms_max),
                can_checkpoint: draft.app.kind == Kind::Step,
            });
        }
    }

    pub(super) fn stop_all(&mut self, now: Timestamp) {
        self.is_stopping = true;
        for (number, slot) in (0..).zip(&mut self.slots) {
            let Some(run) = slot else { continue };
            run.deadline = if run.can_checkpoint { now.plus(CHECKPOINT_TIMEOUT) } else { now };
            self.io.send(Envelope::bare("stop", number));
        }
    }

    pub(super) fn kill(&mut self, replica: ReplicaId) {
        for (number, slot) in (0..).zip(&mut self.slots) {
            if slot.take_if(|run| run.replica == replica).is_some() {
                self.io.send(Envelope::bare("kill", number));
            }
        }
    }

    pub(super) fn enforce_deadlines(&mut self, protocol: &mut Protocol<Browser>, now: Timestamp) {
        let overdue: Vec<_> =
            self.running().filter(|run| run.deadline <= now).map(|run| run.replica).collect();
        for replica in overdue {
            self.kill(replica);
            let event = match self.is_stopping {
                true => RunEvent::Stopped,
                false => RunEvent::Failed(host_error("the unit took too long for a browser tab")),
            };
            protocol.handle(Event::Run(replica, event), now);
        }
    }

    pub(super) fn on_message(
        &mut self,
        message: Envelope,
        protocol: &mut Protocol<Browser>,
        now: Timestamp,
    ) {
        let Some(slot) = self.slots.get_mut(message.number as usize) else { return };
        let Some(run) = slot else { return };
        let replica = run.replica;
        let elapsed = now.since(run.started_at);
        let invalid = |error| RunEvent::Failed(host_error(error));
        let event = match message.topic.as_str() {
            "started" => {
                run.first_step = message.text.parse().ok();
                RunEvent::Started
            }
            "progress" => RunEvent::Progress(message.text.parse().unwrap_or(0), elapsed),
            "checkpoint" => {
                Checkpoint::decode(message.body).map_or_else(invalid, RunEvent::Checkpointed)
            }
            "stopped" => RunEvent::Stopped,
            "finished" => {
                self.finished += 1;
                protocol.handle(Event::Run(replica, RunDuration(elapsed)), now);
                let logs = message.text.split_once('\0').and_then(|it| Logs::new(it.0, it.1));
                Finished::decode(message.body)
                    .map_or_else(invalid, |result| RunEvent::Finished((result, elapsed, logs)))
            }
            _ => RunEvent::Failed(to_failure(message.text)),
        };
        if matches!(event, RunEvent::Failed(_)) {
            // The slot's runtime may have been interrupted in any state.
            self.io.send(Envelope::bare("kill", message.number));
        }
        if matches!(event, RunEvent::Stopped | RunEvent::Finished(_) | RunEvent::Failed(_)) {
            *slot = None;
        }
        protocol.handle(Event::Run(replica, event), now);
    }
}

/// Classifies the text of a host error, which starts with its kind.
fn to_failure(message: String) -> Failure {
    let kind = match message.split(':').next().and_then(HostErrorKind::from_name) {
        Some(HostErrorKind::Checkpoint) => FailureKind::BadCheckpoint,
        Some(HostErrorKind::Module) => FailureKind::CacheCorrupt,
        _ => FailureKind::Host,
    };
    Failure { kind, message }
}
