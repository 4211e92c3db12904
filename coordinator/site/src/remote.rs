//! Remote control: the states that workers report, and their owners' undelivered commands.
//!
//! Both are stored with the sessions, so that the site and the worker may be connected to different
//! coordinators of a cluster. Only workers whose owners have allowed it have a row.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use manyhands_core::base::id::HostId;
use manyhands_core::base::text::sanitise;
use manyhands_core::base::time::Span;
use manyhands_proto::v1::RemoteStatus;
use manyhands_proto::v1::remote_command::Action;
use manyhands_store::sql::{Queries as _, params};
use tokio::sync::watch;
use tokio::time::{Instant, timeout};
use tonic::Status;

use crate::async_sql::{AsyncSql, count};
use crate::clock;
use crate::sessions::SessionStore;

/// How often the commands that other coordinators have stored are read.
const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// A worker repeats its state every five minutes. A coordinator that crashed leaves stale ones.
const STATUS_LIFETIME: Span = Span::minutes(11);
const TEXT_CHARS_MAX: usize = 300;

/// The mailbox between the site and the workers' streams.
#[derive(Debug)]
pub struct RemoteControl {
    db: AsyncSql,
    pending: watch::Sender<Pending>,
}

/// The hosts that have a command.
#[derive(Debug)]
struct Pending {
    hosts: BTreeSet<HostId>,
    read_at: Instant,
}

impl RemoteControl {
    /// Uses the database of these sessions.
    pub fn new(sessions: &SessionStore) -> Self {
        let pending = Pending { hosts: BTreeSet::new(), read_at: Instant::now() };
        Self { db: sessions.db.clone(), pending: watch::Sender::new(pending) }
    }

    /// Stores a worker's state, or deletes it if it is empty.
    pub async fn set_status(&self, host: HostId, status: RemoteStatus) -> Result<(), Status> {
        let [state, detail] = [status.state, status.detail].map(|it| sanitise(&it, TEXT_CHARS_MAX));
        let host = host.0.cast_signed();
        let until = clock::now().plus(STATUS_LIFETIME).0.cast_signed();
        let sql = "insert into remote values (?1, ?2, ?3, ?4, 0, ?5) on conflict (host)
            do update set state = ?2, detail = ?3, can_resume = ?4, until = ?5";
        let write = self.db.run(move |db| match state.is_empty() {
            true => db.execute("delete from remote where host = ?1", [host]),
            false => db.execute(sql, params![host, state, detail, status.can_resume, until]),
        });
        write.await.map(drop)
    }

    /// Waits until the host has a command. Cancel-safe.
    pub async fn wait_for_command(&self, host: HostId) {
        let mut pending = self.pending.subscribe();
        loop {
            let wait = pending.wait_for(|pending| pending.hosts.contains(&host));
            if timeout(POLL_INTERVAL, wait).await.is_ok() {
                return;
            }
            self.poll().await;
        }
    }

    /// Reads the pending commands, unless another stream has just done so.
    async fn poll(&self) {
        let mut is_due = false;
        self.pending.send_if_modified(|pending| {
            is_due = pending.read_at.elapsed() >= POLL_INTERVAL;
            pending.read_at = if is_due { Instant::now() } else { pending.read_at };
            false
        });
        let sql = "select host from remote where command > 0";
        let read = self.db.run(|db| db.list(sql, (), |(host,)| Ok(HostId(count(host)))));
        if is_due && let Ok(hosts) = read.await {
            let hosts = BTreeSet::from_iter(hosts);
            self.pending.send_if_modified(|it| std::mem::replace(&mut it.hosts, hosts) != it.hosts);
        }
    }

    /// Removes and returns the host's command.
    pub async fn take_command(&self, host: HostId) -> Result<Option<i32>, Status> {
        self.pending.send_if_modified(|pending| pending.hosts.remove(&host));
        let host = host.0.cast_signed();
        let take = self.db.run(move |db| {
            let sql = "select command from remote where host = ?1 and command > 0";
            let command: Option<i32> = db.one(sql, [host], |(command,)| Ok(command))?;
            let sql = "update remote set command = 0 where host = ?1 and command = ?2";
            db.execute(sql, params![host, command.unwrap_or(0)]).map(|_| command)
        });
        take.await
    }

    /// Stores a command. Returns false if the host does not allow remote control, or is offline.
    pub(crate) async fn send(&self, host: HostId, action: Action) -> Result<bool, Status> {
        let values = [host.0.cast_signed(), action as i64, clock::now().0.cast_signed()];
        let sql = "update remote set command = ?2 where host = ?1 and until > ?3";
        let is_stored = self.db.run(move |db| db.execute(sql, values)).await? > 0;
        self.pending.send_if_modified(|pending| is_stored && pending.hosts.insert(host));
        Ok(is_stored)
    }

    /// The current states of those hosts that allow remote control.
    pub(crate) async fn statuses(
        &self,
        hosts: Vec<HostId>,
    ) -> Result<BTreeMap<HostId, RemoteStatus>, Status> {
        let sql = "select state, detail, can_resume from remote where host = ?1 and until > ?2";
        let decode = |(state, detail, can_resume)| Ok(RemoteStatus { state, detail, can_resume });
        let read = self.db.run(move |db| {
            let mut statuses = BTreeMap::new();
            for host in hosts {
                let status = db.one(sql, [host.0, clock::now().0].map(u64::cast_signed), decode)?;
                statuses.extend(status.map(|status| (host, status)));
            }
            Ok(statuses)
        });
        read.await
    }

    /// Deletes the states that have expired.
    pub(crate) async fn sweep(&self) -> Result<(), Status> {
        let now = [clock::now().0.cast_signed()];
        self.db
            .run(move |db| db.execute("delete from remote where until <= ?1", now).map(drop))
            .await
    }

    /// A number that changes whenever a state is stored.
    pub(crate) async fn version(&self) -> Result<u64, Status> {
        let sql = "select coalesce(max(until), 0) + count(*) from remote";
        Ok(self.db.run(move |db| db.number(sql, ())).await?.unwrap_or(0))
    }
}
