//! Watches the leader's lease, takes it when it expires, and leads while it can renew it.

use std::sync::Arc;
use std::time::Duration;

use manyhands_core::store::StoreError;
use manyhands_store::postgres::{Outage, Postgres, lease, spawn_blocking};
use manyhands_store::sql::Sql;
use tokio::sync::{Mutex, watch};
use tokio::time::{Instant, sleep, timeout, timeout_at};
use tokio_util::sync::CancellationToken;

use super::link::Route;
use super::node::Node;
use super::term::Term;

/// How long a leader that has stopped renewing stays the leader.
pub(super) const LEASE: Duration = Duration::from_secs(3);
const RENEW_EVERY: Duration = Duration::from_millis(500);
const POLL_EVERY: Duration = Duration::from_millis(200);

struct Election {
    node: Arc<Node>,
    db: Arc<Mutex<Postgres>>,
    route: watch::Sender<Route>,
    outage: watch::Sender<Option<Outage>>,
    /// Whether an error was logged since the database last worked.
    has_failed: bool,
    trust: Trust,
}

/// Whether a lease renewal has been observed since startup or the last error.
#[derive(Clone)]
enum Trust {
    /// Holds the lease's epoch and version at the last poll.
    Pending(Option<(u64, String)>),
    Established,
}

/// Runs until dropped. A draining coordinator only follows, and signals that by cancelling
/// `resigned`.
pub(super) async fn run(
    node: Arc<Node>,
    route: watch::Sender<Route>,
    outage: watch::Sender<Option<Outage>>,
    resigned: CancellationToken,
) {
    let _resign_on_exit = resigned.clone().drop_guard();
    let db = Arc::new(Mutex::new(Postgres::new(&node.database).with_timeout(LEASE)));
    let trust = Trust::Pending(None);
    let mut election = Election { node, db, route, outage, has_failed: false, trust };
    loop {
        let is_candidate = !election.node.draining.is_cancelled();
        if !is_candidate {
            resigned.cancel();
        }
        if let Err(error) = election.step(is_candidate).await {
            election.record_failure(&error);
            sleep(RENEW_EVERY).await;
        }
        sleep(POLL_EVERY).await;
    }
}

impl Election {
    /// Runs statements on the database's thread pool, which blob transfers do not use.
    async fn query<T: Send + 'static>(
        &self,
        task: impl FnOnce(&dyn Sql) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, StoreError> {
        let db = Arc::clone(&self.db).lock_owned().await;
        let result = spawn_blocking(move || task(&*db)).await;
        result.unwrap_or_else(|panic| Err(StoreError::Backend(panic.into())))
    }
    async fn step(&mut self, is_candidate: bool) -> Result<(), StoreError> {
        let leader = self.query(lease::leader).await?;
        if leader.is_alive {
            if self.is_trusted(leader.epoch).await? {
                self.record_success();
                self.follow(leader);
            }
            return Ok(());
        }
        let address = self.node.address.clone();
        if is_candidate
            && let Some(epoch) = self.query(move |db| lease::acquire(db, &address, LEASE)).await?
        {
            self.record_success();
            self.lead(epoch).await;
            self.query(move |db| lease::renew(db, epoch, Duration::ZERO)).await?;
        }
        Ok(())
    }

    /// Whether the lease's holder has been observed renewing it. A lease can look alive without a
    /// working leader: in a fresh copy of the database it names the original's leader, which must
    /// not get our commands, and without a standby it may come from an abandoned commit.
    async fn is_trusted(&mut self, epoch: u64) -> Result<bool, StoreError> {
        let Trust::Pending(last) = self.trust.clone() else { return Ok(true) };
        let version = self.query(lease::version).await?;
        let was_renewed = last.is_some_and(|last| last.0 == epoch && last.1 != version);
        self.trust = Trust::Pending(Some((epoch, version)));
        Ok(was_renewed)
    }

    fn record_failure(&mut self, error: &StoreError) {
        let outage = Outage::of(error);
        if self.outage.send_replace(outage) != outage || !self.has_failed {
            tracing::error!(%error, "the grid is waiting for its database");
        }
        (self.has_failed, self.trust) = (true, Trust::Pending(None));
    }

    fn record_success(&mut self) {
        if self.has_failed {
            tracing::warn!("the database is available again");
            self.outage.send_replace(None);
        }
        (self.has_failed, self.trust) = (false, Trust::Established);
    }

    fn follow(&self, lease::Leader { epoch, address, .. }: lease::Leader) {
        if !matches!(*self.route.borrow(), Route::Remote { epoch: current, .. } if current == epoch)
        {
            tracing::info!(epoch, leader = address, "following the cluster's leader");
            self.route.send_replace(Route::Remote { epoch, address });
        }
    }

    /// Returns when the term has ended, for whatever reason.
    async fn lead(&self, epoch: u64) {
        self.route.send_replace(Route::Unknown);
        let renewing = self.renew(epoch);
        tokio::pin!(renewing);
        let started = tokio::select! {
            started = Term::start(&self.node, epoch) => started,
            () = &mut renewing => return,
        };
        let term = match started {
            Ok(term) => term,
            Err(error) => return tracing::error!(epoch, %error, "cannot take over as the leader"),
        };
        tracing::info!(epoch, "became the leader");
        self.route.send_replace(Route::Local(Arc::clone(&term)));
        self.warn_if_replication_is_async();
        let reason = tokio::select! {
            () = renewing => "this coordinator could not renew its leadership in time",
            () = term.run() => "the database failed",
            () = self.drained() => "this coordinator is stopping",
        };
        term.end().await;
        self.route.send_replace(Route::Unknown);
        tracing::warn!(epoch, reason, "no longer the leader");
    }

    /// Renews the lease. Returns once another coordinator has taken it, or could have.
    async fn renew(&self, epoch: u64) {
        let mut renewed_at = Instant::now();
        loop {
            sleep(RENEW_EVERY).await;
            let sent_at = Instant::now();
            let renewal = self.query(move |db| lease::renew(db, epoch, LEASE));
            match timeout_at(sent_at + LEASE, renewal).await {
                Ok(Ok(true)) => renewed_at = sent_at,
                Ok(Err(_)) if renewed_at.elapsed() < LEASE => {}
                Ok(_) | Err(_) => return,
            }
        }
    }

    fn warn_if_replication_is_async(&self) {
        let db = Postgres::new(&self.node.database);
        spawn_blocking(move || {
            if db.replicates_asynchronously().is_ok_and(|is_async| is_async) {
                tracing::warn!(
                    "PostgreSQL replicates asynchronously, so a failover can lose acknowledged \
                     results: set `synchronous_standby_names`"
                );
            }
        });
    }

    /// A stopping leader first serves its own hosts' last reports: it may be the only coordinator.
    async fn drained(&self) {
        self.node.draining.cancelled().await;
        let hosts_disconnected = async {
            while self.node.hub.connected_locally() > 0 {
                sleep(POLL_EVERY).await;
            }
        };
        timeout(self.node.drain / 2, hosts_disconnected).await.unwrap_or_default();
    }
}
