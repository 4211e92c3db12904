//! Sends this coordinator's commands to the leader, and carries them over a change of leader.
//!
//! A command that was sent on a link that broke may or may not have been committed. Idempotent
//! commands are sent again, in their order. The others fail with [`EngineError::InDoubt`], but only
//! once a new link is up: by then the old leader is fenced off, so the database shows the outcome.

use std::collections::{BTreeMap, VecDeque};
use std::mem;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::StreamExt as _;
use manyhands_core::api::command::Command;
use manyhands_core::api::effect::Effect;
use manyhands_core::api::reply::Reply;
use manyhands_core::base::id::HostId;
use manyhands_core::schedule::host_tracker::Presence;
use manyhands_proto::cluster::FromLeader;
use manyhands_store::postgres::Outage;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep};

use super::election::LEASE;
use super::link::Link;
use super::{Node, Route};
use crate::engine::{Answer, Ask, EngineError, tell};

/// Commands that may be on their way to the leader.
const UNANSWERED_MAX: usize = 4_096;

/// How long commands wait for a leader. After that they fail at once, until there is one.
const PATIENCE: Duration = Duration::from_secs(20);

const RETRY_EVERY: Duration = Duration::from_millis(100);

type Up = mpsc::UnboundedSender<Command>;

struct Forwarder {
    node: Arc<Node>,
    asks: mpsc::Receiver<Ask>,
    outage: watch::Receiver<Option<Outage>>,
    /// The hosts whose streams end here. Each new link starts with them.
    connected: BTreeMap<HostId, Presence>,
    /// In the order in which they were sent, each with a copy if it may be sent again.
    unanswered: VecDeque<(Option<Command>, Answer)>,
}

/// Runs until dropped.
pub(super) async fn run(
    node: Arc<Node>,
    asks: mpsc::Receiver<Ask>,
    (mut routes, outage): (watch::Receiver<Route>, watch::Receiver<Option<Outage>>),
) {
    let (connected, unanswered) = Default::default();
    let mut forwarder = Forwarder { node: Arc::clone(&node), asks, outage, connected, unanswered };
    loop {
        let mut link = tokio::select! {
            link = connect(&node, &mut routes) => link,
            () = forwarder.give_up_in_time() => return,
        };
        tokio::select! {
            _broken = forwarder.serve(&mut link) => sleep(RETRY_EVERY).await,
            _changed = routes.changed() => {}
        }
    }
}

async fn connect(node: &Node, routes: &mut watch::Receiver<Route>) -> Link {
    let mut warn_at = Instant::now() + 2 * LEASE;
    loop {
        let route = routes.borrow_and_update().clone();
        let opened = tokio::select! {
            opened = Link::open(node, route) => opened,
            Ok(()) = routes.changed() => continue,
        };
        match opened {
            Ok(Some(link)) => return link,
            Err(error) if Instant::now() >= warn_at => {
                tracing::error!(%error, "cannot reach the leader at the address that it advertises");
                warn_at += Duration::from_secs(60);
            }
            Ok(None) | Err(_) => {}
        }
        sleep(RETRY_EVERY).await;
    }
}

impl Forwarder {
    /// Fails all commands once there has been no link for too long. Returns when no more can come.
    async fn give_up_in_time(&mut self) {
        let stopping = async {
            self.node.draining.cancelled().await;
            sleep(LEASE).await;
        };
        tokio::select! {
            () = sleep(PATIENCE) => {}
            () = stopping => {}
        }
        let outage = self.outage.clone();
        let failure = || Err(outage.borrow().map_or(EngineError::NoLeader, EngineError::Database));
        self.unanswered.drain(..).for_each(|(_, it)| tell(it, failure()));
        while let Some(Ask { command, answer }) = self.asks.recv().await {
            let outcome = if self.note(&command) { Ok(Reply::Noted) } else { failure() };
            tell(Some(answer), outcome);
        }
    }

    /// Returns when the link breaks, or no more commands can come.
    async fn serve(&mut self, link: &mut Link) -> Option<()> {
        let FromLeader::Came(everywhere) = link.down.next().await? else { return None };
        self.resume(&link.up, everywhere).await;
        loop {
            tokio::select! {
                message = link.down.next() => self.receive(&link.up, message?)?,
                ask = self.asks.recv(), if self.unanswered.len() < UNANSWERED_MAX => {
                    let Ask { command, answer } = ask?;
                    if self.note(&command) {
                        tell(Some(answer), Ok(Reply::Noted));
                        self.send(&link.up, command, None);
                    } else {
                        self.send(&link.up, command, Some(answer));
                    }
                }
            }
        }
    }

    /// Makes up for everything that was missed without a link.
    async fn resume(&mut self, up: &Up, mut elsewhere: Vec<HostId>) {
        let unanswered = mem::take(&mut self.unanswered);
        for presence in self.connected.values().copied().collect::<Vec<_>>() {
            self.send(up, Command::Come(presence), None);
        }
        for (copy, answer) in unanswered {
            match copy {
                Some(command) => self.send(up, command, answer),
                None => tell(answer, Err(EngineError::InDoubt)),
            }
        }
        let Node { hub, callers, reader, .. } = &*self.node;
        elsewhere.retain(|host| !self.connected.contains_key(host));
        hub.resynchronise(elsewhere);
        callers.forget_all();
        let called = reader.read(|store| store.called_hosts()).await.unwrap_or_default();
        hub.release(called.into_iter().map(|host| Effect::Turn { host }).collect());
    }

    /// Tracks which hosts are connected here, and says whether the command is about that.
    fn note(&mut self, command: &Command) -> bool {
        match command {
            Command::Come(presence) => {
                self.connected.insert(presence.host, *presence);
                self.node.hub.left_elsewhere(&[presence.host]);
            }
            Command::Go(host) => drop(self.connected.remove(host)),
            _ => return false,
        }
        true
    }

    fn send(&mut self, up: &Up, command: Command, answer: Answer) {
        let is_idempotent = matches!(
            command,
            Command::Report(_)
                | Command::Renew(_)
                | Command::Foresee(_)
                | Command::Roster
                | Command::Repair(_)
        );
        self.unanswered.push_back((is_idempotent.then(|| command.clone()), answer));
        // A broken link shows when it is read.
        drop(up.send(command));
    }

    /// `None` if the leader answers what was not asked.
    fn receive(&mut self, up: &Up, message: FromLeader) -> Option<()> {
        let node = Arc::clone(&self.node);
        match message {
            FromLeader::Reply(reply) => tell(self.unanswered.pop_front()?.1, Ok(reply)),
            FromLeader::Failed => tell(self.unanswered.pop_front()?.1, Err(EngineError::Failed)),
            FromLeader::Effects(effects) => node.hub.release(effects),
            FromLeader::Came(hosts) => {
                for host in hosts {
                    node.hub.came_elsewhere(host);
                    // A superseded stream does not sign off, and it may have been the newer one.
                    if self.connected.remove(&host).is_some() {
                        self.send(up, Command::Go(host), None);
                    }
                }
            }
            FromLeader::Went(hosts) => node.hub.left_elsewhere(&hosts),
            FromLeader::Paused(is_paused) => node.is_paused.store(is_paused, Ordering::Relaxed),
            FromLeader::Revoked => node.callers.forget_all(),
        }
        Some(())
    }
}
