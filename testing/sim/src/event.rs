//! The events of the main simulation, and their queue.

use manyhands_core::base::id::UnitId;
use manyhands_core::base::time::Timestamp;

use crate::message::{Downlink, Envelope, Uplink};
use crate::timeline::Timeline;

/// An event in a simulated grid.
#[derive(Clone, Debug)]
pub enum Event {
    /// The scientist submits the job with this index.
    Submit(usize),
    /// The timer of the host with this index fires.
    Wake(u32),
    /// A message from a host reaches the coordinator.
    Up(Box<Envelope<Uplink>>),
    /// A message from the coordinator reaches a host.
    Down(Box<Envelope<Downlink>>),
    /// The coordinator's alarm fires.
    Alarm,
    /// The coordinator retries the lease request of the host with this index.
    Look(u32),
    /// The outputs of validated units have been moved to their job.
    Assimilate(Box<Assimilation>),
    /// The coordinator is set to crash at its next commit.
    Doom,
    /// The coordinator crashes, unless it has already crashed at a commit.
    Die {
        /// The number of the boot that ends.
        boot: u32,
    },
    /// The coordinator restarts.
    Start,
    /// All faults stop.
    Calm,
}

/// A move of validated outputs to their job.
#[derive(Clone, Debug)]
pub struct Assimilation {
    /// The coordinator boot that started the move. A crash cancels it.
    pub boot: u32,
    /// The units whose outputs are moved.
    pub units: Vec<UnitId>,
}

/// The pending events, in order of time.
pub type EventQueue = Timeline<Timestamp, Event>;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::timeline::Entry;

    #[test]
    fn events_are_ordered_by_time_then_by_insertion() {
        let mut queue = EventQueue::default();
        for (at, host) in [(5, 0), (3, 1), (5, 2), (3, 3)] {
            queue.schedule(Timestamp(at), Event::Wake(host));
        }
        let mut order = Vec::new();
        while let Some((at, Event::Wake(host))) = queue.take() {
            order.push((at.0, host));
        }
        assert_eq!(order, [(3, 1), (3, 3), (5, 0), (5, 2)]);
    }

    /// Size matters because each of 100,000 hosts has a few entries.
    #[test]
    fn queue_entry_takes_at_most_32_bytes() {
        let bytes = size_of::<Entry<Timestamp, Event>>();
        assert!(bytes <= 32, "{bytes}");
    }
}
