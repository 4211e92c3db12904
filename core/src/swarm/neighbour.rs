//! Per-neighbour state. Its size is bounded regardless of the neighbour's behaviour.

use super::event::{PeerId, Role};
use super::pieces::Pieces;
use super::token_bucket::TokenBucket;
use super::{BACKOFF, BACKOFF_MAX, UPLOADS_EACH_MAX};
use crate::base::time::Timestamp;

/// An incoming piece.
#[derive(Clone, Copy, Debug)]
pub(super) struct Fetch {
    pub(super) piece: u32,
    /// The time of the request or of the last progress.
    pub(super) since: Timestamp,
    /// Whether any part has arrived.
    pub(super) has_started: bool,
    pub(super) kind: Kind,
}

/// An outgoing piece, queued or being uploaded.
#[derive(Clone, Copy, Debug)]
pub(super) struct Request {
    pub(super) piece: u32,
    pub(super) kind: Kind,
    /// The time of the upload's start or last progress; `None` while it is queued.
    pub(super) sending_since: Option<Timestamp>,
}

/// Why a piece is transferred.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// An ordinary request.
    Requested,
    /// A fallback request from a host that cannot get any missing piece from a peer.
    Fallback,
    /// An unrequested push from the origin.
    Pushed,
}

#[derive(Debug)]
pub(super) struct Neighbour {
    pub(super) role: Role,
    /// The pieces that the neighbour advertises.
    pub(super) advertised: Pieces,
    /// Up to `WANTS_MAX` requested and `PUSHES_MAX` pushed pieces.
    pub(super) fetches: Vec<Fetch>,
    /// Up to `WANTS_MAX` requested and `PUSHES_MAX` pushed pieces.
    pub(super) requests: Vec<Request>,
    /// The number of pieces pushed to this neighbour so far.
    pub(super) pushed: u32,
    /// The number of neighbours that accuse this one of sending corrupt data.
    pub(super) accusers: usize,
    /// The neighbours that this one has accused, up to `ACCUSATIONS_MAX`.
    pub(super) accused: Vec<PeerId>,
    /// Parts of cancelled pieces that may still arrive.
    pub(super) late_parts: u64,
    /// Limits redundant messages.
    pub(super) token_bucket: TokenBucket,
    /// No piece is requested from this neighbour before this time.
    backoff_until: Timestamp,
    /// Backoffs since the last delivered piece.
    backoffs: u32,
}

impl Neighbour {
    pub(super) fn new(role: Role, pieces: u32, now: Timestamp) -> Self {
        Self {
            role,
            advertised: Pieces::none(pieces),
            fetches: Vec::new(),
            requests: Vec::new(),
            pushed: 0,
            accusers: 0,
            accused: Vec::new(),
            late_parts: 0,
            token_bucket: TokenBucket::new(now),
            backoff_until: now,
            backoffs: 0,
        }
    }

    pub(super) fn fetch(&mut self, piece: u32) -> Option<&mut Fetch> {
        self.fetches.iter_mut().find(|fetch| fetch.piece == piece)
    }

    pub(super) fn take_fetch(&mut self, piece: u32) -> Option<Fetch> {
        let at = self.fetches.iter().position(|fetch| fetch.piece == piece)?;
        Some(self.fetches.swap_remove(at))
    }

    pub(super) fn pending_requests(&self) -> usize {
        self.fetches.iter().filter(|fetch| fetch.kind != Kind::Pushed).count()
    }

    pub(super) fn take_request(&mut self, piece: u32) -> Option<Request> {
        let at = self.requests.iter().position(|request| request.piece == piece)?;
        // Preserve the order, so that the oldest request is served first.
        Some(self.requests.remove(at))
    }

    /// The number of running uploads to this neighbour.
    pub(super) fn uploads(&self) -> usize {
        self.requests.iter().filter(|request| request.sending_since.is_some()).count()
    }

    pub(super) fn has_upload_slot(&self) -> bool {
        self.uploads() < UPLOADS_EACH_MAX
    }

    /// The number of running pushes to this neighbour.
    pub(super) fn pushes(&self) -> usize {
        self.requests.iter().filter(|request| request.kind == Kind::Pushed).count()
    }

    /// Suspends requests to this neighbour. The delay doubles until it delivers a piece.
    pub(super) fn back_off(&mut self, now: Timestamp) {
        self.backoff_until = now.plus(BACKOFF.doubled(self.backoffs, BACKOFF_MAX));
        self.backoffs = self.backoffs.saturating_add(1);
    }

    pub(super) fn reset_backoff(&mut self) {
        self.backoffs = 0;
    }

    pub(super) fn is_backing_off(&self, now: Timestamp) -> bool {
        now < self.backoff_until
    }
}
