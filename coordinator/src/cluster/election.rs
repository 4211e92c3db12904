//! Watches the leader's lease, takes it when it expires, and leads while it can renew it.

use std::sync::Arc;
use std::time::Duration;

use manyhands_store::postgres::{Postgres, lease};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};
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
}

/// Runs until dropped. A draining coordinator only follows, and cancels `resigned` to say so.
pub(super) async fn run(node: Arc<Node>, route: watch::Sender<Route>, resigned: CancellationToken) {
    let _resigned_at_the_latest = resigned.clone().drop_guard();
    let db = AsyncSql::new(Postgres::new(&node.database).with_timeout(LEASE));
    let (election, mut has_failed) = (Election { node, db, route }, false);
    loop {
        let is_candidate = !election.node.draining.is_cancelled();
        if !is_candidate {
            resigned.cancel();
        }
        let outcome = election.step(is_candidate).await;
        match (&outcome, has_failed) {
            (Err(error), false) => tracing::error!(%error, "cannot find out who the leader is"),
            (Ok(()), true) => tracing::info!("the database is back"),
            _ => {}
        }
        has_failed = outcome.is_err();
        sleep(POLL_EVERY).await;
    }
}

impl Election {
    async fn step(&self, is_candidate: bool) -> manyhands_store::sql::Result<()> {
        let leader = self.db.try_run(lease::leader).await?;
        if leader.is_alive {
            self.follow(leader);
            return Ok(());
        }
        let address = self.node.address.clone();
        if is_candidate
            && let Some(epoch) =
                self.db.try_run(move |db| lease::acquire(db, &address, LEASE)).await?
        {
            self.lead(epoch).await;
            self.db.try_run(move |db| lease::renew(db, epoch, Duration::ZERO)).await?;
        }
        Ok(())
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
            match self.db.try_run(move |db| lease::renew(db, epoch, LEASE)).await {
                Ok(true) => renewed_at = asked_at,
                Err(_) if renewed_at.elapsed() < LEASE => {}
                Ok(false) | Err(_) => return,
            }
        }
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
