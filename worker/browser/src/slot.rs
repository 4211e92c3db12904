//! A browser slot, which prepares modules and runs one unit at a time.

use std::rc::Rc;

use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::internal::Logs;
use manyhands_prepare::embedding::{Entry, Layout, embed};
use manyhands_prepare::prepare;
use manyhands_sandbox::embedded::{Instance, Run, Thrown, WarmState};
use manyhands_sandbox::{HostError, HostErrorKind, Outcome};
use prost::Message as _;

use crate::envelope::Envelope;
use crate::internal::RunRequest;
use crate::order::{Checkpoint, Finished};

/// Checkpoints are frequent, because a tab can be closed at any moment without warning.
const CHECKPOINT_INTERVAL: Span = Span::seconds(10);

/// The maximum average write rate. Large checkpoints are taken less often to stay below it.
const CHECKPOINT_BYTES_PER_MS: u64 = 256;

/// The state of one slot's Web Worker.
#[derive(Debug, Default)]
pub struct Slot<I> {
    layout: Option<Layout>,
    run: Option<Run<I>>,
    warm: Option<Rc<WarmState>>,
    wants_state_hash: bool,
    checkpoint_at: Option<Timestamp>,
}

impl<I: Instance + Default> Slot<I> {
    /// Handles a message from `web/slot.js`, and returns the messages for the agent.
    pub fn handle(&mut self, message: &Envelope, now: Timestamp) -> Vec<Envelope> {
        let Envelope { topic, text, body, .. } = message;
        match topic.as_str() {
            "prepare" => return vec![prepare_module(body, text)],
            "layout" => self.layout = Layout::decode(body),
            "run" => return vec![self.start(body.clone(), now).unwrap_or_else(|e| failure(&e))],
            "trap" => self.on_throw(Thrown::Trap(text)),
            "exception" => self.on_throw(Thrown::Exception),
            "error" => self.on_throw(Thrown::Engine(text)),
            "tick" => return self.tick(now),
            "stop" => {
                let checkpoint = self.checkpoint(now);
                self.run = None;
                return checkpoint.into_iter().chain([Envelope::bare("stopped", 0)]).collect();
            }
            "finish" => return self.finish().into_iter().collect(),
            _ => {}
        }
        Vec::new()
    }

    /// The guest function to call next.
    pub fn entry(&self) -> Option<Entry> {
        self.run.as_ref()?.entry()
    }

    /// The run in progress.
    pub fn run(&mut self) -> Option<&mut Run<I>> {
        self.run.as_mut()
    }

    fn start(&mut self, order: bytes::Bytes, now: Timestamp) -> Result<Envelope, HostError> {
        let invalid = || HostError::new(HostErrorKind::Slot, "invalid order");
        let mut order = RunRequest::decode(order).map_err(|_error| invalid())?;
        let checkpoint = order.checkpoint.take();
        self.wants_state_hash = order.wants_state_hash;
        let (layout, unit) = self.layout.take().zip(order.into_unit()).ok_or_else(invalid)?;
        let run = Run::new((I::default(), layout), unit, checkpoint.as_deref(), self.warm.take())?;
        let started = Envelope::new("started", 0, &run.step().to_string(), Vec::new());
        (self.run, self.checkpoint_at) = (Some(run), Some(now.plus(CHECKPOINT_INTERVAL)));
        Ok(started)
    }

    fn on_throw(&mut self, thrown: Thrown<'_>) {
        self.run.iter_mut().for_each(|run| run.threw(thrown));
    }

    fn tick(&mut self, now: Timestamp) -> Vec<Envelope> {
        let progress = self.run.as_ref().map(|run| run.progress_ppm().to_string());
        let progress = progress.map(|ppm| Envelope::new("progress", 0, &ppm, Vec::new()));
        let checkpoint = (Some(now) >= self.checkpoint_at).then(|| self.checkpoint(now)).flatten();
        progress.into_iter().chain(checkpoint).collect()
    }

    fn checkpoint(&mut self, now: Timestamp) -> Option<Envelope> {
        let saved = self.run.as_ref()?.checkpoint();
        let bytes = saved.as_ref().map_or(0, |saved| saved.bytes.len() as u64);
        self.checkpoint_at =
            Some(now.plus(CHECKPOINT_INTERVAL.max(Span(bytes / CHECKPOINT_BYTES_PER_MS))));
        let saved = saved?;
        let content = saved.bytes.into();
        let step = saved.step;
        let state_hash = saved.state_hash.into();
        let body = Checkpoint { content, step, state_hash }.encode_to_vec();
        Some(Envelope::new("checkpoint", 0, "", body))
    }

    fn finish(&mut self) -> Option<Envelope> {
        let run = self.run.take()?;
        self.warm = run.warm_state();
        let report = run.finish(self.wants_state_hash);
        if let Outcome::HostError(error) = &report.outcome {
            return Some(failure(error));
        }
        // The body is compared across engines and releases, so the logs travel beside it.
        let logs = Logs::new(&report.log, &report.stdout_tail).unwrap_or_default();
        let logs = format!("{}\0{}", logs.stderr.replace('\0', " "), logs.stdout);
        Some(Envelope::new("finished", 0, &logs, Finished::of(&report)?.encode_to_vec()))
    }
}

/// Prepares a module for units with this memory limit.
fn prepare_module(module: &[u8], memory_bytes: &str) -> Envelope {
    match prepare(module).and_then(|module| embed(&module, memory_bytes.parse().unwrap_or(0))) {
        Ok(module) => Envelope::new("prepared", 0, "", module),
        Err(refusal) => failure(&HostError::new(HostErrorKind::Module, refusal)),
    }
}

fn failure(error: &HostError) -> Envelope {
    Envelope::new("failed", 0, &error.to_string(), Vec::new())
}
