//! A node's network link, which uploads pieces of a blob round-robin, one part at a time.

use std::collections::VecDeque;

use manyhands_core::swarm::{PART_BYTES_MAX, PeerId};

/// The value of `next_part` that marks the part in transmission as cancelled.
const CANCELLED: u32 = u32::MAX;

/// A piece that is being uploaded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Upload {
    pub(super) to: PeerId,
    pub(super) piece: u32,
    pub(super) next_part: u32,
    pub(super) bytes_left: u64,
}

/// A node's uplink and downlink. Times are in microseconds.
#[derive(Debug)]
pub(super) struct AccessLink {
    up_bytes_per_us: f64,
    down_bytes_per_us: f64,
    uploads: VecDeque<Upload>,
    /// The upload whose part is in transmission, and the size of that part.
    current: Option<(Upload, u64)>,
    up_free_at_us: u64,
    down_free_at_us: u64,
    pub(super) sent_bytes: u64,
}

impl AccessLink {
    /// Creates a link with the given rates, in megabits per second.
    pub(super) fn new(up: f64, down: f64) -> Self {
        Self {
            up_bytes_per_us: up / 8.0,
            down_bytes_per_us: down / 8.0,
            uploads: VecDeque::new(),
            current: None,
            up_free_at_us: 0,
            down_free_at_us: 0,
            sent_bytes: 0,
        }
    }

    pub(super) fn enqueue(&mut self, to: PeerId, piece: u32, bytes: u64) {
        self.uploads.push_back(Upload { to, piece, next_part: 0, bytes_left: bytes });
    }

    /// Cancels the upload of a piece. A part in transmission occupies the link, but is discarded.
    pub(super) fn cancel(&mut self, to: PeerId, piece: u32) {
        self.uploads.retain(|upload| (upload.to, upload.piece) != (to, piece));
        if let Some((current, bytes)) = &mut self.current
            && (current.to, current.piece) == (to, piece)
        {
            current.bytes_left = current.bytes_left.min(*bytes + 1);
            current.next_part = CANCELLED;
        }
    }

    /// Cancels all uploads to a peer.
    pub(super) fn cancel_all(&mut self, to: PeerId) {
        self.uploads.retain(|upload| upload.to != to);
        if let Some((current, _)) = &mut self.current
            && current.to == to
        {
            current.next_part = CANCELLED;
        }
    }

    /// Starts sending the next part if the uplink is free. Returns the time at which it is sent.
    pub(super) fn start_part(&mut self, now_us: u64) -> Option<u64> {
        if self.current.is_some() {
            return None;
        }
        let next = self.uploads.pop_front()?;
        let bytes = next.bytes_left.min(PART_BYTES_MAX);
        self.current = Some((next, bytes));
        self.up_free_at_us = now_us + micros(bytes, self.up_bytes_per_us);
        Some(self.up_free_at_us)
    }

    /// Completes the part in transmission. Returns its upload, its size and whether it is the last
    /// part of its piece, or `None` if the upload was cancelled.
    pub(super) fn finish_part(&mut self) -> Option<(Upload, u64, bool)> {
        let (sent, bytes) = self.current.take()?;
        self.sent_bytes += bytes;
        if sent.next_part == CANCELLED {
            return None;
        }
        let bytes_left = sent.bytes_left - bytes;
        if bytes_left > 0 {
            self.uploads.push_back(Upload { next_part: sent.next_part + 1, bytes_left, ..sent });
        }
        Some((sent, bytes, bytes_left == 0))
    }

    /// The time at which a control message is sent, which is after the part in transmission.
    pub(super) fn message_sent_at(&self, now_us: u64) -> u64 {
        now_us.max(self.up_free_at_us)
    }

    /// Returns the time at which the downlink has received a part that was sent at `sent_at_us`.
    pub(super) fn receive(&mut self, sent_at_us: u64, bytes: u64) -> u64 {
        let earliest = self.down_free_at_us + micros(bytes, self.down_bytes_per_us);
        self.down_free_at_us = sent_at_us.max(earliest);
        self.down_free_at_us
    }
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "the cast saturates, and no rate is negative"
)]
fn micros(bytes: u64, bytes_per_us: f64) -> u64 {
    (bytes as f64 / bytes_per_us).ceil() as u64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn uploads_are_interleaved_part_by_part() {
        let mut link = AccessLink::new(8.0, 8.0);
        link.enqueue(PeerId(1), 10, 2 * PART_BYTES_MAX);
        link.enqueue(PeerId(2), 20, PART_BYTES_MAX + 1);
        let mut sent = Vec::new();
        let mut now_us = 0;
        while let Some(at_us) = link.start_part(now_us) {
            now_us = at_us;
            let (upload, bytes, is_last) = link.finish_part().unwrap();
            sent.push((upload.piece, upload.next_part, bytes, is_last));
        }
        let full = PART_BYTES_MAX;
        let expected =
            [(10, 0, full, false), (20, 0, full, false), (10, 1, full, true), (20, 1, 1, true)];
        assert_eq!(sent, expected);
        assert_eq!(now_us, 3 * PART_BYTES_MAX + 1);
    }

    #[test]
    fn cancelled_upload_sends_no_more_parts() {
        let mut link = AccessLink::new(8.0, 8.0);
        link.enqueue(PeerId(1), 10, 2 * PART_BYTES_MAX);
        assert!(link.start_part(0).is_some());
        link.cancel(PeerId(1), 10);
        assert_eq!(link.finish_part(), None);
        assert_eq!(link.start_part(0), None);
    }
}
