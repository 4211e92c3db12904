//! WASI calls for clocks and polling.
//!
//! There is one logical clock. It advances on each read and jumps to the end of a wait, so a guest
//! cannot measure the speed of its machine.

#![expect(clippy::too_many_arguments, reason = "the signatures are WASI's")]

use crate::descriptors::Descriptor;
use crate::errno::{Errno, Fault};
use crate::host::{CLOCK_TICK_NS, HostState};
use crate::wasi::memory::GuestMemory;

/// The number of WASI clocks (real time, monotonic, process and thread CPU time). All are equal.
const CLOCKS: u32 = 4;
/// The maximum number of subscriptions in one poll.
const SUBSCRIPTIONS_MAX: u32 = 1024;
const SUBSCRIPTION_BYTES: u32 = 48;
const EVENT_BYTES: u32 = 32;
/// The tag of a clock subscription.
const CLOCK: u8 = 0;
/// The flag of a subscription whose timeout is an absolute time.
const ABSOLUTE: u16 = 1;

struct Subscription {
    user_data: u64,
    tag: u8,
    trigger: Trigger,
}

#[derive(Clone, Copy)]
enum Trigger {
    Time {
        due_ns: u64,
    },
    /// A file or stream, which is ready or fails immediately.
    File {
        errno: u16,
        bytes: u64,
    },
}

impl HostState {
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

    /// Waits for a timeout by advancing the clock. Files are always ready; in sandbox profile 2,
    /// polling them gives `ENOTSUP`.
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
        let mut pending = Vec::new();
        for index in 0..count {
            let address =
                subscriptions.checked_add(index * SUBSCRIPTION_BYTES).ok_or(Errno::FAULT)?;
            pending.push(self.read_subscription(memory, address)?);
        }
        // Files are ready before any timeout expires.
        let deadline = |subscription: &Subscription| match subscription.trigger {
            Trigger::Time { due_ns } => due_ns,
            Trigger::File { .. } => 0,
        };
        if let Some(due_ns) = pending.iter().map(deadline).min() {
            self.clock_ns = self.clock_ns.max(due_ns);
        }
        let now_ns = self.clock_ns;
        let ready = pending.iter().filter(|subscription| deadline(subscription) <= now_ns);
        let mut ready_count = 0;
        for subscription in ready {
            let address = events.checked_add(ready_count * EVENT_BYTES).ok_or(Errno::FAULT)?;
            memory.write(address, &encode_event(subscription))?;
            ready_count += 1;
        }
        Ok(memory.write_u32(events_count, ready_count)?)
    }

    fn read_subscription(
        &mut self,
        memory: &GuestMemory<'_>,
        address: u32,
    ) -> Result<Subscription, Errno> {
        let field = |offset: u32| address.checked_add(offset).ok_or(Errno::FAULT);
        let user_data = memory.read_u64(address)?;
        let tag = memory.read_u8(field(8)?)?;
        if tag != CLOCK {
            let trigger = self.readiness(memory.read_u32(field(16)?)?);
            return Ok(Subscription { user_data, tag, trigger });
        }
        if memory.read_u32(field(16)?)? >= CLOCKS {
            return Err(Errno::INVAL);
        }
        let timeout_ns = memory.read_u64(field(24)?)?;
        let is_absolute = memory.read_u16(field(40)?)? & ABSOLUTE != 0;
        self.has_seen_time |= is_absolute;
        let due_ns =
            if is_absolute { timeout_ns } else { self.clock_ns.saturating_add(timeout_ns) };
        Ok(Subscription { user_data, tag, trigger: Trigger::Time { due_ns } })
    }

    /// The poll result for `fd`: the number of readable bytes, or an errno.
    fn readiness(&self, fd: u32) -> Trigger {
        let bytes = match self.descriptors.get(fd) {
            _ if !self.files.has_working_folder() => Err(Errno::NOTSUP),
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
            Ok(bytes) => Trigger::File { errno: 0, bytes },
            Err(errno) => Trigger::File { errno: errno.0, bytes: 0 },
        }
    }
}

fn encode_event(subscription: &Subscription) -> [u8; EVENT_BYTES as usize] {
    let mut event = [0; EVENT_BYTES as usize];
    event[..8].copy_from_slice(&subscription.user_data.to_le_bytes());
    event[10] = subscription.tag;
    if let Trigger::File { errno, bytes } = subscription.trigger {
        event[8..10].copy_from_slice(&errno.to_le_bytes());
        event[16..24].copy_from_slice(&bytes.to_le_bytes());
    }
    event
}
