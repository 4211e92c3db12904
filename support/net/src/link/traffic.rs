//! Counts and limits the traffic of all connections that a worker's keys make or accept.
//!
//! A transfer reserves its size first, because bytes that were requested arrive even if it is
//! cancelled. The sockets enforce the limit on everything else.

use std::collections::BTreeMap;
use std::io;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::task::{Context, Poll, ready};

use manyhands_identity::PublicKey;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;

/// By this much the connection to a coordinator may exceed the limit, to renew leases and report.
const GRACE_BYTES: i64 = 768 << 10;

/// The IP and TCP headers of a packet. With acknowledgements, they add an 18th to a stream.
const HEADER_BYTES: u64 = 52;
const BYTES_PER_HEADER_BYTE: u64 = 18;

/// A larger write to a peer is part of a file.
const MESSAGE_BYTES_MAX: usize = 4 << 10;

static METERS: Mutex<BTreeMap<[u8; 32], Weak<TrafficMeter>>> = Mutex::new(BTreeMap::new());

tokio::task_local! {
    static IS_TO_COORDINATOR: ();
}

/// Gives the connections that `connect` makes a grace amount beyond the limit.
pub async fn to_coordinator<T>(connect: impl Future<Output = T>) -> T {
    IS_TO_COORDINATOR.scope((), connect).await
}

/// The traffic that the owner's limits allow.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TrafficLimit {
    /// What is left; negative once the limit is exceeded.
    pub left_bytes: i64,
    /// The most that a new day or month allows.
    pub period_bytes: u64,
}

/// Why a transfer may not start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shortage {
    /// A rule forbids transfers for now, or other transfers have reserved the rest.
    Busy,
    /// The limit leaves too little.
    Limit {
        /// The transfer's size with its headers.
        needed_bytes: u64,
        /// The limit.
        limit: TrafficLimit,
    },
}

/// One machine's traffic.
#[derive(Debug, Default)]
pub struct TrafficMeter(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    /// The bytes since the last [`TrafficMeter::take`].
    untaken_bytes: u64,
    reserved_bytes: u64,
    limit: Option<TrafficLimit>,
    is_forbidden: bool,
    postponed_bytes: Option<u64>,
}

impl State {
    fn left_bytes(&self) -> i64 {
        self.limit.map_or(i64::MAX, |limit| limit.left_bytes)
    }

    fn check(&self, needed_bytes: u64) -> Result<(), Shortage> {
        match self.limit {
            Some(limit) if limit.left_bytes.saturating_sub_unsigned(needed_bytes) < 0 => {
                Err(Shortage::Limit { needed_bytes, limit })
            }
            Some(_) | None => Ok(()),
        }
    }
}

impl TrafficMeter {
    /// Counts all further connections of `key` in this process.
    pub fn register(meter: &Arc<Self>, key: PublicKey) {
        let mut meters = METERS.lock().unwrap_or_else(PoisonError::into_inner);
        meters.retain(|_, meter| meter.strong_count() > 0);
        meters.insert(*key.as_bytes(), Arc::downgrade(meter));
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Counts bytes that were sent or received, and their packets' headers.
    pub fn record(&self, bytes: usize) {
        let bytes = bytes as u64 + (bytes as u64 / BYTES_PER_HEADER_BYTE).max(HEADER_BYTES);
        let mut state = self.state();
        state.untaken_bytes = state.untaken_bytes.saturating_add(bytes);
        if let Some(limit) = &mut state.limit {
            limit.left_bytes = limit.left_bytes.saturating_sub_unsigned(bytes);
        }
    }

    /// Returns the bytes since the last call.
    pub fn take(&self) -> u64 {
        std::mem::take(&mut self.state().untaken_bytes)
    }

    /// Sets the limit, which must account for all bytes that were taken.
    pub fn set_limit(&self, limit: Option<TrafficLimit>, is_forbidden: bool) {
        let mut state = self.state();
        let left = |it: TrafficLimit| it.left_bytes.saturating_sub_unsigned(state.untaken_bytes);
        let limit = limit.map(|it| TrafficLimit { left_bytes: left(it), ..it });
        (state.limit, state.is_forbidden) = (limit, is_forbidden);
    }

    /// Checks that the limit leaves room for files of this size.
    ///
    /// # Errors
    /// [`Shortage::Limit`].
    pub fn check(&self, file_bytes: u64) -> Result<(), Shortage> {
        if file_bytes == 0 { Ok(()) } else { self.state().check(cost(file_bytes)) }
    }

    /// Keeps room for the transfer of a file until the result is dropped.
    ///
    /// # Errors
    /// [`Shortage`].
    pub fn reserve(self: &Arc<Self>, file_bytes: u64) -> Result<TrafficReservation, Shortage> {
        let (mut state, bytes) = (self.state(), cost(file_bytes));
        if state.is_forbidden {
            return Err(Shortage::Busy);
        }
        state.check(bytes)?;
        let reserved_bytes = state.reserved_bytes.saturating_add(bytes);
        state.check(reserved_bytes).map_err(|_limit| Shortage::Busy)?;
        state.reserved_bytes = reserved_bytes;
        Ok(TrafficReservation { meter: Arc::clone(self), bytes })
    }

    /// Records that a result which needs this much traffic waits for the limit to reset.
    pub fn postpone(&self, needed_bytes: u64) {
        self.state().postponed_bytes = Some(needed_bytes);
    }

    /// Returns what was last postponed, once.
    pub fn take_postponed(&self) -> Option<u64> {
        self.state().postponed_bytes.take()
    }
}

/// An upper bound on the traffic for a file, with the headers of gRPC, TLS, TCP and IP.
fn cost(file_bytes: u64) -> u64 {
    file_bytes.saturating_add(file_bytes / 14).saturating_add(2 << 10)
}

/// Room for one transfer.
#[derive(Debug)]
pub struct TrafficReservation {
    meter: Arc<TrafficMeter>,
    bytes: u64,
}

impl Drop for TrafficReservation {
    fn drop(&mut self) {
        let mut state = self.meter.state();
        state.reserved_bytes = state.reserved_bytes.saturating_sub(self.bytes);
    }
}

/// The meter that a connection counts against, if any.
#[derive(Clone, Debug, Default)]
pub(super) struct Account {
    meter: Option<Arc<TrafficMeter>>,
    is_to_coordinator: bool,
}

impl Account {
    /// The account for a connection that the current task makes with this key.
    pub(super) fn of(key: &PublicKey) -> Self {
        let meters = METERS.lock().unwrap_or_else(PoisonError::into_inner);
        let meter = meters.get(key.as_bytes()).and_then(Weak::upgrade);
        Self { meter, is_to_coordinator: IS_TO_COORDINATOR.try_with(|()| ()).is_ok() }
    }

    /// Fails if the limit forbids reading, or writing this many bytes.
    pub(super) fn admit(&self, written_bytes: usize) -> io::Result<()> {
        let Some(state) = self.meter.as_ref().map(|meter| meter.state()) else { return Ok(()) };
        let left = match (self.is_to_coordinator, written_bytes > MESSAGE_BYTES_MAX) {
            (true, _) => state.left_bytes().saturating_add(GRACE_BYTES),
            (false, true) => state.left_bytes().saturating_sub_unsigned(state.reserved_bytes),
            (false, false) => state.left_bytes(),
        };
        if left.saturating_sub_unsigned(written_bytes as u64) > 0 {
            return Ok(());
        }
        Err(io::Error::other("this machine's limit on network traffic is reached"))
    }

    fn record(&self, bytes: usize) {
        self.meter.iter().filter(|_| bytes > 0).for_each(|meter| meter.record(bytes));
    }
}

/// A socket whose traffic counts against an account.
#[derive(Debug)]
pub(super) struct MeteredSocket {
    pub(super) tcp: TcpStream,
    pub(super) account: Account,
}

impl AsyncRead for MeteredSocket {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.account.admit(0)?;
        let before = buf.filled().len();
        ready!(Pin::new(&mut self.tcp).poll_read(cx, buf))?;
        self.account.record(buf.filled().len() - before);
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for MeteredSocket {
    fn poll_write(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.poll_write_vectored(cx, &[io::IoSlice::new(buf)])
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bufs: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.account.admit(bufs.iter().map(|buf| buf.len()).sum())?;
        let written = ready!(Pin::new(&mut self.tcp).poll_write_vectored(cx, bufs))?;
        self.account.record(written);
        Poll::Ready(Ok(written))
    }

    fn is_write_vectored(&self) -> bool {
        self.tcp.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.tcp).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.tcp).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: u64 = 1 << 20;

    fn meter() -> Arc<TrafficMeter> {
        let meter = Arc::new(TrafficMeter::default());
        meter.set_limit(Some(TrafficLimit { left_bytes: 5 << 20, period_bytes: 5 * MIB }), false);
        meter
    }

    #[test]
    fn concurrent_transfers_cannot_exceed_the_limit_together() {
        let meter = meter();
        assert!(matches!(meter.reserve(5 * MIB), Err(Shortage::Limit { .. })));
        let first = meter.reserve(3 * MIB).unwrap();
        assert_eq!(meter.reserve(3 * MIB).unwrap_err(), Shortage::Busy);
        meter.record(3 << 20);
        drop(first);
        assert!(matches!(meter.reserve(3 * MIB), Err(Shortage::Limit { .. })));
        meter.reserve(MIB).unwrap();
    }

    #[test]
    fn peers_are_cut_off_at_the_limit_and_the_coordinator_soon_after() {
        let meter = meter();
        let account =
            |is_to_coordinator| Account { meter: Some(Arc::clone(&meter)), is_to_coordinator };
        let admitted = || [false, true].map(|it| account(it).admit(100).is_ok());
        assert_eq!(admitted(), [true, true]);
        meter.record(5 << 20);
        assert_eq!(admitted(), [false, true]);
        meter.record(1 << 19);
        assert_eq!(admitted(), [false, false]);
    }
}
