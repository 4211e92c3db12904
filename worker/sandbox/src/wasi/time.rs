//! Clocks, and waiting for them. There is one clock, it counts how often the guest looked at it, and
//! waiting moves it: no guest can see how fast its machine is.

#![expect(clippy::too_many_arguments, reason = "the signatures are WASI's")]

use crate::descriptors::Descriptor;
use crate::host::{CLOCK_TICK_NS, Host};
use crate::wasi::errno::{Errno, Fault};
use crate::wasi::memory::GuestMemory;

/// Clocks of WASI: real time, monotonic, CPU time of process and thread. All show the same here.
const CLOCKS: u32 = 4;
/// Most subscriptions in one poll.
const SUBSCRIPTIONS_MAX: u32 = 1024;
const SUBSCRIPTION_BYTES: u32 = 48;
const EVENT_BYTES: u32 = 32;
/// Tag of a subscription to a clock.
const CLOCK: u8 = 0;
/// Flag of a subscription whose time is a point, not a span.
const ABSOLUTE: u16 = 1;

struct Subscription {
    user_data: u64,
    tag: u8,
    awaits: Awaits,
}

/// What a subscription waits for.
#[derive(Clone, Copy)]
enum Awaits {
    /// The clock.
    Time { due_ns: u64 },
    /// A file or stream, which is ready at once, or an error at once.
    File { errno: u16, bytes: u64 },
}

impl Host {
    pub(crate) fn clock_res_get(
        &mut self,
        memory: &mut GuestMemory<'_>,
        clock: u32,
        resolution: u32,
    ) -> Result<(), Fault> {
        if clock >= CLOCKS {
            return Err(Errno::INVAL.into());
        }
        Ok(memory.write_u64(resolution, CLOCK_TICK_NS)?)
    }

    pub(crate) fn clock_time_get(
        &mut self,
        memory: &mut GuestMemory<'_>,
        clock: u32,
        _precision: u64,
        time: u32,
    ) -> Result<(), Fault> {
        if clock >= CLOCKS {
            return Err(Errno::INVAL.into());
        }
        let now_ns = self.now_ns();
        Ok(memory.write_u64(time, now_ns)?)
    }

    /// Waits for clocks by moving the clock. Files are always ready, so nobody needs to wait for them; in the first profile
    /// who does anyway is told that it is not supported.
    pub(crate) fn poll_oneoff(
        &mut self,
        memory: &mut GuestMemory<'_>,
        subscriptions: u32,
        events: u32,
        count: u32,
        events_count: u32,
    ) -> Result<(), Fault> {
        if count == 0 || count > SUBSCRIPTIONS_MAX {
            return Err(Errno::INVAL.into());
        }
        let mut asked = Vec::new();
        for index in 0..count {
            let at = subscriptions.checked_add(index * SUBSCRIPTION_BYTES).ok_or(Errno::FAULT)?;
            asked.push(self.subscription(memory, at)?);
        }
        // A file is due before any time.
        let due = |subscription: &Subscription| match subscription.awaits {
            Awaits::Time { due_ns } => due_ns,
            Awaits::File { .. } => 0,
        };
        if let Some(due_ns) = asked.iter().map(due).min() {
            self.clock_ns = self.clock_ns.max(due_ns);
        }
        let now_ns = self.clock_ns;
        let fired = asked.iter().filter(|subscription| due(subscription) <= now_ns);
        let mut fired_count = 0;
        for subscription in fired {
            let at = events.checked_add(fired_count * EVENT_BYTES).ok_or(Errno::FAULT)?;
            memory.write(at, &event(subscription))?;
            fired_count += 1;
        }
        Ok(memory.write_u32(events_count, fired_count)?)
    }

    fn subscription(&self, memory: &GuestMemory<'_>, at: u32) -> Result<Subscription, Errno> {
        let field = |offset: u32| at.checked_add(offset).ok_or(Errno::FAULT);
        let user_data = memory.read_u64(at)?;
        let tag = memory.read_u8(field(8)?)?;
        if tag != CLOCK {
            let awaits = self.readiness(memory.read_u32(field(16)?)?);
            return Ok(Subscription { user_data, tag, awaits });
        }
        if memory.read_u32(field(16)?)? >= CLOCKS {
            return Err(Errno::INVAL);
        }
        let timeout_ns = memory.read_u64(field(24)?)?;
        let is_absolute = memory.read_u16(field(40)?)? & ABSOLUTE != 0;
        let due_ns =
            if is_absolute { timeout_ns } else { self.clock_ns.saturating_add(timeout_ns) };
        Ok(Subscription { user_data, tag, awaits: Awaits::Time { due_ns } })
    }

    /// What somebody is told who waits for a file: how much there is to read.
    fn readiness(&self, fd: u32) -> Awaits {
        let bytes = match self.descriptors.get(fd) {
            _ if !self.files.is_furnished() => Err(Errno::NOTSUP),
            Ok(Descriptor::Stdin { offset }) => {
                Ok((self.stdin.len() as u64).saturating_sub(*offset))
            }
            Ok(Descriptor::File(file)) => {
                self.files.size(file.node).map(|size| size.saturating_sub(file.offset))
            }
            Ok(_) => Ok(0),
            Err(errno) => Err(errno),
        };
        match bytes {
            Ok(bytes) => Awaits::File { errno: 0, bytes },
            Err(errno) => Awaits::File { errno: errno.0, bytes: 0 },
        }
    }
}

fn event(subscription: &Subscription) -> [u8; EVENT_BYTES as usize] {
    let mut event = [0; EVENT_BYTES as usize];
    event[..8].copy_from_slice(&subscription.user_data.to_le_bytes());
    event[10] = subscription.tag;
    if let Awaits::File { errno, bytes } = subscription.awaits {
        event[8..10].copy_from_slice(&errno.to_le_bytes());
        event[16..24].copy_from_slice(&bytes.to_le_bytes());
    }
    event
}
