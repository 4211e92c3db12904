//! A *term* is one epoch of leadership: an engine, and the links of all coordinators to it.

use std::collections::BTreeMap;
use std::error::Error;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use futures_util::stream::{BoxStream, StreamExt as _};
use manyhands_core::api::command::Command;
use manyhands_core::api::effect::Effect;
use manyhands_core::api::reply::Reply;
use manyhands_core::base::id::HostId;
use manyhands_core::engine::Engine;
use manyhands_core::internal::{ConnectCommand, DisconnectCommand};
use manyhands_proto::cluster::FromLeader;
use manyhands_proto::internal::{HostsConnected, HostsDisconnected};
use manyhands_store::postgres::{Writer, spawn_blocking};
use tokio::sync::{Mutex, broadcast, mpsc};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::node::Node;
use crate::clock;
use crate::engine::{EngineError, EngineHandle, Hub, Pending, Publish, pause_state, timer};

/// The capacity of a link's queues for pending replies and for outgoing messages.
const QUEUED_MAX: usize = 4_096;

/// A link that lags by more events is closed, and its coordinator reconnects.
const EVENTS_MAX: usize = 1 << 16;

/// How long links get to deliver their last replies when the term ends.
const FINAL_REPLY_TIMEOUT: Duration = Duration::from_secs(1);

pub(super) type AnyError = Box<dyn Error + Send + Sync>;

type LinkId = u64;

/// A message for all links, except the one that caused it.
type Event = (Option<LinkId>, Arc<FromLeader>);

#[derive(Debug)]
pub(super) struct Term {
    engine: EngineHandle,
    broadcaster: Arc<Broadcaster>,
    /// The link of each connected host. The lock is held until the change is in the engine's
    /// mailbox.
    owners: Mutex<BTreeMap<HostId, LinkId>>,
    next_link: AtomicU64,
    is_paused: AtomicBool,
    ended: CancellationToken,
    links: TaskTracker,
}

/// Broadcasts the engine's effects to all links.
#[derive(Debug)]
struct Broadcaster {
    events: broadcast::Sender<Event>,
    /// A hub without hosts, used only for its deadline.
    timer: Arc<Hub>,
}

impl Broadcaster {
    fn broadcast(&self, except: Option<LinkId>, message: FromLeader) {
        // There may be no links. A new link resynchronises its state.
        drop(self.events.send((except, Arc::new(message))));
    }
}

impl Publish for Broadcaster {
    fn publish(&self, mut effects: Vec<Effect>) {
        self.timer.publish(
            effects.extract_if(.., |effect| matches!(effect, Effect::ExpireAt(_))).collect(),
        );
        if !effects.is_empty() {
            self.broadcast(None, FromLeader::Effects(effects));
        }
    }
}

/// A command's pending reply (`None` if the command was stale), and the pause state that it sets.
type Submitted = (Option<Pending>, Option<bool>);

impl Term {
    /// Fences off earlier leaders, and recovers the engine from the database.
    pub(super) async fn start(node: &Arc<Node>, epoch: u64) -> Result<Arc<Self>, AnyError> {
        let events = broadcast::Sender::new(EVENTS_MAX);
        let broadcaster = Arc::new(Broadcaster { events, timer: Hub::new(0) });
        let node = Arc::clone(node);
        let publisher = Arc::clone(&broadcaster);
        let open = move || -> Result<_, AnyError> {
            let writer = Writer::open(&node.database, epoch)?;
            let is_paused = writer.is_paused()?;
            let engine = Engine::new(node.settings, clock::entropy_seed()?);
            // The thread ends with the last handle. The fence rejects any stale commit.
            let (engine, _thread) =
                EngineHandle::open(engine, writer, &publisher, Arc::clone(&node.metrics))?;
            Ok((engine, is_paused))
        };
        let (engine, is_paused) = spawn_blocking(open).await??;
        engine.call(Command::Pause(is_paused)).await?;
        let (owners, next_link, ended, links) = Default::default();
        let is_paused = is_paused.into();
        Ok(Arc::new(Self { engine, broadcaster, owners, next_link, is_paused, ended, links }))
    }

    /// Runs the engine's timer, and returns when the engine has failed.
    pub(super) async fn run(&self) {
        tokio::select! {
            () = timer::run(self.engine.clone(), Arc::clone(&self.broadcaster.timer)) => {}
            () = self.engine.closed() => {}
            () = self.ended.cancelled() => {}
        }
    }

    /// Stops taking commands, and waits for the replies to those in flight.
    pub(super) async fn end(&self) {
        self.ended.cancel();
        self.links.close();
        self.links.wait().await;
    }

    /// Serves a coordinator's commands. The receiver ends when the link or the term does.
    pub(super) fn link(
        self: Arc<Self>,
        commands: BoxStream<'static, Command>,
    ) -> mpsc::Receiver<FromLeader> {
        let (to_follower, messages) = mpsc::channel(QUEUED_MAX);
        let id = self.next_link.fetch_add(1, Ordering::Relaxed);
        let links = self.links.clone();
        links.spawn(async move {
            let overdue = async {
                self.ended.cancelled().await;
                tokio::time::sleep(FINAL_REPLY_TIMEOUT).await;
            };
            tokio::select! {
                _ended = self.serve(id, commands, &to_follower) => {}
                () = to_follower.closed() => {}
                () = overdue => {}
            }
            drop(to_follower);
            self.disconnect(id).await;
        });
        messages
    }

    async fn serve(
        &self,
        id: LinkId,
        commands: BoxStream<'static, Command>,
        to_follower: &mpsc::Sender<FromLeader>,
    ) -> Option<()> {
        let (mut events, hosts) = {
            let owners = self.owners.lock().await;
            (self.broadcaster.events.subscribe(), owners.keys().copied().collect())
        };
        to_follower.send(HostsConnected(hosts)).await.ok()?;
        to_follower.send(FromLeader::Paused(self.is_paused.load(Ordering::SeqCst))).await.ok()?;
        let (queue, mut queued) = mpsc::channel::<Submitted>(QUEUED_MAX);
        let intake = async move {
            let mut commands = std::pin::pin!(commands.take_until(self.ended.cancelled()));
            while let Some(command) = commands.next().await {
                queue.send(self.submit(id, command).await.ok()?).await.ok()?;
            }
            Some(())
        };
        let replies = async move {
            while let Some((pending, pause)) = queued.recv().await {
                to_follower.send(self.reply(pending, pause).await?).await.ok()?;
            }
            Some(())
        };
        let broadcasts = async {
            while let Ok((except, message)) = events.recv().await {
                if except != Some(id) {
                    to_follower.send(Arc::unwrap_or_clone(message)).await.ok()?;
                }
            }
            None
        };
        tokio::select! {
            (_, done) = async { tokio::join!(intake, replies) } => done,
            lagged = broadcasts => lagged,
        }
    }

    async fn submit(&self, link: LinkId, command: Command) -> Result<Submitted, EngineError> {
        let _owners = match &command {
            ConnectCommand(presence) => {
                let mut owners = self.owners.lock().await;
                if owners.insert(presence.host, link) != Some(link) {
                    self.broadcaster.broadcast(Some(link), HostsConnected(vec![presence.host]));
                }
                Some(owners)
            }
            DisconnectCommand(host) => {
                let mut owners = self.owners.lock().await;
                // The host has moved to another coordinator.
                if owners.get(host) != Some(&link) {
                    return Ok((None, None));
                }
                owners.remove(host);
                self.broadcaster.broadcast(None, HostsDisconnected(vec![*host]));
                Some(owners)
            }
            _ => None,
        };
        let pause = pause_state(&command);
        Ok((Some(self.engine.send(command).await?), pause))
    }

    /// `None` if the outcome will never be known. That ends the term.
    async fn reply(&self, pending: Option<Pending>, pause: Option<bool>) -> Option<FromLeader> {
        let Some(pending) = pending else { return Some(FromLeader::Reply(Reply::ACK)) };
        let reply = match pending.wait().await {
            Ok(reply) => reply,
            Err(EngineError::Failed | EngineError::Full) => return Some(FromLeader::Failed),
            Err(_) => {
                self.ended.cancel();
                return None;
            }
        };
        if let Some(is_paused) = pause {
            self.is_paused.store(is_paused, Ordering::SeqCst);
            self.broadcaster.broadcast(None, FromLeader::Paused(is_paused));
        }
        Some(FromLeader::Reply(reply))
    }

    /// Tells the engine that the hosts of a lost link have disconnected.
    async fn disconnect(&self, link: LinkId) {
        let notify = async {
            let mut owners = self.owners.lock().await;
            let hosts = owners.extract_if(.., |_, owner| *owner == link).map(|(host, _)| host);
            let hosts: Vec<HostId> = hosts.collect();
            self.broadcaster.broadcast(None, HostsDisconnected(hosts.clone()));
            for host in hosts {
                drop(self.engine.send(DisconnectCommand(host)).await);
            }
        };
        self.ended.run_until_cancelled(notify).await;
    }
}
