//! The slot's end of the control channel, which carries checkpoint, drain and timeout commands.
//!
//! Only the main thread reads it. Commands have a separate pipe so that a run can start and end
//! without waking that thread, which would take longer than starting a guest. A command can
//! therefore arrive before its run starts or after it ends, so it carries the run's number.

use std::io::{self, Read};
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Condvar, Mutex, PoisonError};

use manyhands_proto::internal::{SlotControl, SlotControlFrame};
use manyhands_proto::slot::v1;
use manyhands_sandbox::{Requests, RunReport};

use crate::slots::frame;

/// Delivers control commands to the latest run.
#[derive(Debug, Default)]
pub(super) struct ControlChannel {
    latest: Mutex<LatestRun>,
    /// Whether the current run must ask the worker for disk space.
    pub(super) has_disk_quota: AtomicBool,
    /// The worker's reply to a request for disk space, until the guest thread takes it.
    is_disk_granted: Mutex<Option<bool>>,
    has_replied: Condvar,
}

#[derive(Debug, Default)]
struct LatestRun {
    number: u64,
    requests: Arc<Requests>,
}

impl ControlChannel {
    /// The pending requests of run `number`; `None` if a later run is known.
    pub(super) fn requests(&self, number: u64) -> Option<Arc<Requests>> {
        // Poisoning does not matter, because any panic exits the process.
        let mut latest = self.latest.lock().unwrap_or_else(PoisonError::into_inner);
        if number > latest.number {
            *latest = LatestRun { number, requests: Arc::default() };
        }
        (number == latest.number).then(|| Arc::clone(&latest.requests))
    }

    /// Waits for the reply to a request for disk space.
    pub(super) fn wait_for_disk(&self) -> bool {
        let reply = self.is_disk_granted.lock().unwrap_or_else(PoisonError::into_inner);
        let reply = self.has_replied.wait_while(reply, |reply| reply.is_none());
        reply.unwrap_or_else(PoisonError::into_inner).take() == Some(true)
    }

    /// Delivers commands until the worker closes the pipe, or a run times out. Returns the report
    /// of that run.
    pub(super) fn listen(&self, control_pipe: &mut impl Read) -> io::Result<Option<RunReport>> {
        while let Some(SlotControlFrame { run, wish: command }) = frame::read(control_pipe)? {
            let command =
                command.ok_or_else(|| io::Error::other("bug: unknown command from worker"))?;
            // Ignore commands for a finished run.
            let Some(requests) = self.requests(run) else { continue };
            match command {
                SlotControl::CheckpointNow(v1::CheckpointNow {}) => requests.checkpoint(),
                SlotControl::Drain(v1::Drain {}) => requests.drain(),
                SlotControl::IsDiskGranted(is_granted) => {
                    *self.is_disk_granted.lock().unwrap_or_else(PoisonError::into_inner) =
                        Some(is_granted);
                    self.has_replied.notify_one();
                }
                SlotControl::TimeOut(v1::TimeOut {}) => return Ok(Some(requests.timeout_report())),
            }
        }
        Ok(None)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn encode(run: u64, command: SlotControl) -> Vec<u8> {
        let mut bytes = Vec::new();
        frame::write(&mut bytes, &SlotControlFrame { run, wish: Some(command) }).unwrap();
        bytes
    }

    fn drain(run: u64) -> Vec<u8> {
        encode(run, SlotControl::Drain(v1::Drain {}))
    }

    #[test]
    fn command_may_arrive_before_its_run() {
        let channel = ControlChannel::default();
        channel.listen(&mut drain(1).as_slice()).unwrap();
        assert!(channel.requests(1).unwrap().wants_drain());
    }

    #[test]
    fn command_reaches_the_current_run() {
        let channel = ControlChannel::default();
        let requests = channel.requests(1).unwrap();
        let checkpoint = encode(1, SlotControl::CheckpointNow(v1::CheckpointNow {}));
        channel.listen(&mut checkpoint.as_slice()).unwrap();
        assert!(requests.take_checkpoint() && !requests.wants_drain());
    }

    #[test]
    fn command_to_a_finished_run_is_ignored() {
        let channel = ControlChannel::default();
        let first = channel.requests(1).unwrap();
        let second = channel.requests(2).unwrap();
        channel.listen(&mut drain(1).as_slice()).unwrap();
        assert!(!first.wants_drain() && !second.wants_drain());
        assert!(channel.requests(1).is_none());
    }
}
