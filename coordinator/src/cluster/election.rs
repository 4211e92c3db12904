//! Watches the leader's lease, takes it when it expires, and leads while it can renew it.

use std::sync::Arc;
use std::time::Duration;

use manyhands_core::store::StoreError;
use manyhands_store::postgres::{Outage, Postgres, lease, spawn_blocking};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout, timeout_at};
use tokio_util::sync::CancellationToken;

use super::term::Term;
use super::{Node, Route};
use crate::async_sql::AsyncSql;

/// How long a leader that has stopped renewing stays the leader.
pub(super) const LEASE: Duration = Duration::from_secs(3);
const RENEW_EVERY: Duration = Duration::from_millis(500);
const POLL_EVERY: Duration = Duration::from_millis(200);

struct Election {
    node: Arc<Node>,
    db: AsyncSql,
    route: watch::Sender<Route>,
    outage: watch::Sender<Option<Outage>>,
    /// Whether an error was logged since the database last worked.
    has_failed: bool,
    trust: Trust,
}

/// Whether a leader was seen to renew its lease since the start, and since the last error.
enum Trust {
    /// With the epoch and the version of the lease at the last look.
    Pending(Option<(u64, String)>),
    Established,
}

/// Runs until dropped. A draining coordinator only follows, and cancels `resigned` to say so.
pub(super) async fn run(
    node: Arc<Node>,
    (route, outage): (watch::Sender<Route>, watch::Sender<Option<Outage>>),
    resigned: CancellationToken,
) {
    let _resigned_at_the_latest = resigned.clone().drop_guard();
    let db = AsyncSql::new(Postgres::new(&node.database).with_timeout(LEASE));
    let trust = Trust::Pending(None);
    let mut election = Election { node, db, route, outage, has_failed: false, trust };
    loop {
        let is_candidate = !election.node.draining.is_cancelled();
        if !is_candidate {
            resigned.cancel();
        }
        if let Err(error) = election.step(is_candidate).await {
            election.note_failure(&error);
            sleep(RENEW_EVERY).await;
        }
        sleep(POLL_EVERY).await;
    }
}

impl Election {
    async fn step(&mut self, is_candidate: bool) -> Result<(), StoreError> {
        let leader = self.db.try_run(lease::leader).await?;
        if leader.is_alive {
            if self.is_trusted(leader.epoch).await? {
                self.note_success();
                self.follow(leader);
            }
            return Ok(());
        }
        let address = self.node.address.clone();
        if is_candidate
            && let Some(epoch) =
                self.db.try_run(move |db| lease::acquire(db, &address, LEASE)).await?
        {
            self.note_success();
            self.lead(epoch).await;
            self.db.try_run(move |db| lease::renew(db, epoch, Duration::ZERO)).await?;
        }
        Ok(())
    }

    /// A lease can look alive without a working leader. In a fresh copy of the database, it names
    /// the original's leader, which must not get our commands. Without a standby, it may come from
    /// an abandoned commit.
    async fn is_trusted(&mut self, epoch: u64) -> Result<bool, StoreError> {
        let Trust::Pending(last) = &mut self.trust else { return Ok(true) };
        let version = self.db.try_run(lease::version).await?;
        let last = last.replace((epoch, version.clone()));
        Ok(last.is_some_and(|last| last.0 == epoch && last.1 != version))
    }

    fn note_failure(&mut self, error: &StoreError) {
        let outage = Outage::of(error);
        if self.outage.send_replace(outage) != outage || !self.has_failed {
            tracing::error!(%error, "the grid waits for its database");
        }
        (self.has_failed, self.trust) = (true, Trust::Pending(None));
    }

    fn note_success(&mut self) {
        if self.has_failed {
            tracing::warn!("the database is back");
            self.outage.send_replace(None);
        }
        (self.has_failed, self.trust) = (false, Trust::Established);
    }

    fn follow(&self, lease::Leader { epoch, address, .. }: lease::Leader) {
        if !matches!(*self.route.borrow(), Route::Remote { epoch: known, .. } if known == epoch) {
            tracing::info!(epoch, leader = address, "following");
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
            Ok(started) => started,
            Err(error) => return tracing::error!(epoch, %error, "cannot take over as the leader"),
        };
        tracing::info!(epoch, "leading");
        self.route.send_replace(Route::Local(Arc::clone(&term)));
        self.warn_of_asynchronous_replicas();
        let reason = tokio::select! {
            () = renewing => "the lease was not renewed",
            () = term.run() => "the database failed",
            () = self.drained() => "this coordinator is stopping",
        };
        term.end().await;
        self.route.send_replace(Route::Unknown);
        tracing::warn!(epoch, reason, "no longer the leader");
    }

    /// Returns when another coordinator has the lease, or may have.
    async fn renew(&self, epoch: u64) {
        let mut renewed_at = Instant::now();
        loop {
            sleep(RENEW_EVERY).await;
            let asked_at = Instant::now();
            let renewal = self.db.try_run(move |db| lease::renew(db, epoch, LEASE));
            match timeout_at(asked_at + LEASE, renewal).await {
                Ok(Ok(true)) => renewed_at = asked_at,
                Ok(Err(_)) if renewed_at.elapsed() < LEASE => {}
                Ok(_) | Err(_) => return,
            }
        }
    }

    fn warn_of_asynchronous_replicas(&self) {
        let db = Postgres::new(&self.node.database);
        spawn_blocking(move || {
            if db.replicates_asynchronously().is_ok_and(|is_so| is_so) {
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
        let hosts_left = async {
            while self.node.hub.connected_here() > 0 {
                sleep(POLL_EVERY).await;
            }
        };
        timeout(self.node.drain / 2, hosts_left).await.unwrap_or_default();
    }
}
