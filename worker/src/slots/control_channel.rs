//! The slot's control channel, as the child process reads it.
//!
//! The main thread does nothing else. Commands have their own pipe, so a run starts and ends without
//! waking this thread, which would take longer than starting a guest. A command can therefore arrive
//! before its run starts or after it ends, and carries the run's number.

use std::io::{self, Read};
use std::sync::{Arc, Mutex, PoisonError};

use manyhands_proto::slot::v1;

use crate::sandbox::Requests;
use crate::slots::frame;

/// Delivers control commands to the latest run.
#[derive(Debug, Default)]
pub(super) struct ControlChannel(Mutex<Latest>);

#[derive(Debug, Default)]
struct Latest {
    number: u64,
    requests: Arc<Requests>,
}

impl ControlChannel {
    /// The pending requests of run `number`; `None` if a later run is known.
    pub(super) fn requests(&self, number: u64) -> Option<Arc<Requests>> {
        // Whoever panics ends the process.
        let mut latest = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if number > latest.number {
            *latest = Latest { number, requests: Arc::default() };
        }
        (number == latest.number).then(|| Arc::clone(&latest.requests))
    }

    /// Listens until the worker is gone.
    pub(super) fn listen(&self, control_pipe: &mut impl Read) -> io::Result<()> {
        while let Some(v1::Wish { run, wish }) = frame::read(control_pipe)? {
            let wish = wish.ok_or_else(|| io::Error::other("an unknown wish"))?;
            // A run that has ended needs nothing any more.
            let Some(requests) = self.requests(run) else { continue };
            match wish {
                v1::wish::Wish::CheckpointNow(v1::CheckpointNow {}) => requests.checkpoint(),
                v1::wish::Wish::Drain(v1::Drain {}) => requests.drain(),
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn wish(run: u64, wish: v1::wish::Wish) -> Vec<u8> {
        let mut bytes = Vec::new();
        frame::write(&mut bytes, &v1::Wish { run, wish: Some(wish) }).unwrap();
        bytes
    }

    fn drain(run: u64) -> Vec<u8> {
        wish(run, v1::wish::Wish::Drain(v1::Drain {}))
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
        let now = wish(1, v1::wish::Wish::CheckpointNow(v1::CheckpointNow {}));
        channel.listen(&mut now.as_slice()).unwrap();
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
