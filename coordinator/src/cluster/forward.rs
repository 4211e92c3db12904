//! Sends this coordinator's commands to the leader, and resends them after a failover.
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
use manyhands_core::api::reply::Reply;
use manyhands_core::base::id::HostId;
use manyhands_core::internal::{ConnectCommand, DisconnectCommand, ForecastCommand, PromptEffect};
use manyhands_core::schedule::host_tracker::Presence;
use manyhands_proto::cluster::FromLeader;
use manyhands_proto::internal::{HostsConnected, HostsDisconnected};
use manyhands_store::postgres::Outage;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep};

use super::election::LEASE;
use super::link::{Link, Route};
use super::node::Node;
use crate::engine::{EngineError, Envelope, Publish as _, Responder, respond};

const IN_FLIGHT_MAX: usize = 4_096;

/// How long commands wait for a leader. After that they fail immediately until a leader is found.
const LEADER_TIMEOUT: Duration = Duration::from_secs(20);

const RETRY_EVERY: Duration = Duration::from_millis(100);

type CommandSender = mpsc::UnboundedSender<Command>;

struct Forwarder {
    node: Arc<Node>,
    inbox: mpsc::Receiver<Envelope>,
    outage: watch::Receiver<Option<Outage>>,
    /// The hosts that are connected to this coordinator. They are announced again on each new link.
    connected: BTreeMap<HostId, Presence>,
    /// Commands without a reply, in sending order. An idempotent one is kept for resending.
    in_flight: VecDeque<(Option<Command>, Responder)>,
}

/// Runs until dropped.
pub(super) async fn run(
    node: Arc<Node>,
    inbox: mpsc::Receiver<Envelope>,
    mut routes: watch::Receiver<Route>,
    outage: watch::Receiver<Option<Outage>>,
) {
    let (connected, in_flight) = Default::default();
    let mut forwarder = Forwarder { node: Arc::clone(&node), inbox, outage, connected, in_flight };
    loop {
        let mut link = tokio::select! {
            link = connect(&node, &mut routes) => link,
            () = forwarder.fail_after_timeout() => return,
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
        let result = tokio::select! {
            result = Link::open(node, route) => result,
            Ok(()) = routes.changed() => continue,
        };
        match result {
            Ok(Some(link)) => return link,
            Err(error) if Instant::now() >= warn_at => {
                tracing::error!(%error, "cannot reach the leader at its advertised address");
                warn_at += Duration::from_secs(60);
            }
            Ok(None) | Err(_) => {}
        }
        sleep(RETRY_EVERY).await;
    }
}

impl Forwarder {
    /// Fails all commands once there has been no link for too long. Returns when the mailbox is
    /// closed.
    async fn fail_after_timeout(&mut self) {
        let stopping = async {
            self.node.draining.cancelled().await;
            sleep(LEASE).await;
        };
        tokio::select! {
            () = sleep(LEADER_TIMEOUT) => {}
            () = stopping => {}
        }
        let outage = self.outage.clone();
        let failure = || Err(outage.borrow().map_or(EngineError::NoLeader, EngineError::Database));
        self.in_flight.drain(..).for_each(|(_, responder)| respond(responder, failure()));
        while let Some(Envelope { command, responder }) = self.inbox.recv().await {
            let outcome = if self.track_presence(&command) { Ok(Reply::ACK) } else { failure() };
            respond(Some(responder), outcome);
        }
    }

    /// Returns when the link breaks or the mailbox is closed.
    async fn serve(&mut self, link: &mut Link) -> Option<()> {
        let HostsConnected(all_hosts) = link.from_leader.next().await? else { return None };
        self.resume(&link.to_leader, all_hosts).await;
        loop {
            tokio::select! {
                message = link.from_leader.next() => self.receive(&link.to_leader, message?)?,
                envelope = self.inbox.recv(), if self.in_flight.len() < IN_FLIGHT_MAX => {
                    let Envelope { command, responder } = envelope?;
                    if self.track_presence(&command) {
                        respond(Some(responder), Ok(Reply::ACK));
                        self.send(&link.to_leader, command, None);
                    } else {
                        self.send(&link.to_leader, command, Some(responder));
                    }
                }
            }
        }
    }

    /// Restores the state on a new link, and recovers from missed replies and effects.
    async fn resume(&mut self, to_leader: &CommandSender, mut remote_hosts: Vec<HostId>) {
        let in_flight = mem::take(&mut self.in_flight);
        for presence in self.connected.values().copied().collect::<Vec<_>>() {
            self.send(to_leader, ConnectCommand(presence), None);
        }
        for (copy, responder) in in_flight {
            match copy {
                Some(command) => self.send(to_leader, command, responder),
                None => respond(responder, Err(EngineError::InDoubt)),
            }
        }
        let Node { hub, reader, .. } = &*self.node;
        remote_hosts.retain(|host| !self.connected.contains_key(host));
        hub.resynchronise(remote_hosts);
        let assigned = reader.read(|store| store.called_hosts()).await.unwrap_or_default();
        hub.publish(assigned.into_iter().map(|host| PromptEffect { host }).collect());
    }

    /// Tracks which hosts are connected here. Returns whether the command is a presence update.
    fn track_presence(&mut self, command: &Command) -> bool {
        match command {
            ConnectCommand(presence) => {
                self.connected.insert(presence.host, *presence);
                self.node.hub.disconnected_remotely(&[presence.host]);
            }
            DisconnectCommand(host) => drop(self.connected.remove(host)),
            _ => return false,
        }
        true
    }

    fn send(&mut self, to_leader: &CommandSender, command: Command, responder: Responder) {
        let is_idempotent = matches!(
            command,
            Command::Report(_)
                | Command::Renew(_)
                | ForecastCommand(_)
                | Command::LIST_HOSTS
                | Command::Repair(_)
        );
        self.in_flight.push_back((is_idempotent.then(|| command.clone()), responder));
        // A broken link is detected on the receiving side.
        drop(to_leader.send(command));
    }

    /// Returns `None` if the leader sends a reply that matches no command.
    fn receive(&mut self, to_leader: &CommandSender, message: FromLeader) -> Option<()> {
        let node = Arc::clone(&self.node);
        match message {
            FromLeader::Reply(reply) => respond(self.in_flight.pop_front()?.1, Ok(reply)),
            FromLeader::Failed => respond(self.in_flight.pop_front()?.1, Err(EngineError::Failed)),
            FromLeader::Effects(effects) => node.hub.publish(effects),
            HostsConnected(hosts) => {
                for host in hosts {
                    node.hub.connected_remotely(host);
                    // A superseded stream reports no disconnection, but the leader may have
                    // registered it after the remote stream.
                    if self.connected.remove(&host).is_some() {
                        self.send(to_leader, DisconnectCommand(host), None);
                    }
                }
            }
            HostsDisconnected(hosts) => node.hub.disconnected_remotely(&hosts),
            FromLeader::Paused(is_paused) => node.is_paused.store(is_paused, Ordering::Relaxed),
            FromLeader::Revoked => {}
        }
        Some(())
    }
}
