//! Limits the browser tabs that compute, so that they cannot crowd out installed workers.

use std::net::IpAddr;
use std::sync::Arc;

use manyhands_net::http_server::{ConnectionGuard, Visitors};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::rate_limit::Buckets;

const TABS_MAX: u32 = 2_000;

/// The rate limit for new sockets from one address. Each socket may enrol a host.
const PER_S: u32 = 1;
const BURST: u32 = 200;

#[derive(Debug)]
pub(crate) struct TabLimits {
    permits: Arc<Semaphore>,
    open: Visitors,
    rate: Buckets<IpAddr>,
}

impl TabLimits {
    /// Tabs may use at most half of the host connections.
    pub(crate) fn new(hosts_max: u32) -> Self {
        let permits = Arc::new(Semaphore::new(TABS_MAX.min(hosts_max / 2) as usize));
        Self { permits, open: Visitors::default(), rate: Buckets::new(PER_S, BURST) }
    }

    /// Admits a tab, which counts against the limits until the returned guards are dropped.
    pub(crate) fn admit(&self, from: IpAddr) -> Option<(OwnedSemaphorePermit, ConnectionGuard)> {
        let counted = self.open.admit(from).filter(|_| self.rate.admits(&from))?;
        Some((Arc::clone(&self.permits).try_acquire_owned().ok()?, counted))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tabs_leave_half_of_the_connections_to_workers() {
        let (limits, from) = (TabLimits::new(6), IpAddr::from([192, 0, 2, 1]));
        let mut open: Vec<_> = (0..6).filter_map(|_| limits.admit(from)).collect();
        assert_eq!(open.len(), 3);
        open.pop();
        assert!(limits.admit(from).is_some());
    }
}
