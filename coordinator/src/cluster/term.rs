//! One epoch of leadership: an engine, and the links of all coordinators to it.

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
use manyhands_proto::cluster::FromLeader;
use manyhands_store::postgres::{Writer, spawn_blocking};
use tokio::sync::{Mutex, broadcast, mpsc};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::Node;
use crate::engine::{EngineError, EngineHandle, Pending, Publish, pause_of};
use crate::hub::Hub;
use crate::{clock, ticker};

/// Commands of one link that may wait for their replies, and messages that may wait to be sent.
const QUEUED_MAX: usize = 4_096;

/// Events by which a link may lag. Then it is closed, and its coordinator starts afresh.
const EVENTS_MAX: usize = 1 << 16;

/// How long links get to deliver their last replies when the term ends.
const LAST_REPLIES: Duration = Duration::from_secs(1);

type LinkId = u64;

/// A message for all links, except the one that caused it.
type Event = (Option<LinkId>, Arc<FromLeader>);

/// See the module.
#[derive(Debug)]
pub(super) struct Term {
    engine: EngineHandle,
    outlet: Arc<Outlet>,
    /// The link of each connected host. It is held until the engine has the change in its mailbox.
    owners: Mutex<BTreeMap<HostId, LinkId>>,
    next_link: AtomicU64,
    is_paused: AtomicBool,
    ended: CancellationToken,
    links: TaskTracker,
}

/// Where the engine's effects go.
#[derive(Debug)]
struct Outlet {
    events: broadcast::Sender<Event>,
    /// Has no hosts, only the timer.
    timer: Arc<Hub>,
}

impl Outlet {
    fn broadcast(&self, except: Option<LinkId>, message: FromLeader) {
        // A link that comes later starts by asking for everything.
        drop(self.events.send((except, Arc::new(message))));
    }
}

impl Publish for Outlet {
    fn publish(&self, mut effects: Vec<Effect>) {
        self.timer
            .release(effects.extract_if(.., |it| matches!(it, Effect::ExpireAt(_))).collect());
        if !effects.is_empty() {
            self.broadcast(None, FromLeader::Effects(effects));
        }
    }
}

/// A command in the engine's mailbox, unless there was nothing to decide; and the pause it sets.
type Submitted = (Option<Pending>, Option<bool>);

impl Term {
    /// Fences off earlier leaders, and recovers the engine from the database.
    pub(super) async fn start(
        node: &Arc<Node>,
        epoch: u64,
    ) -> Result<Arc<Self>, Box<dyn Error + Send + Sync>> {
        let outlet =
            Arc::new(Outlet { events: broadcast::Sender::new(EVENTS_MAX), timer: Hub::new(0) });
        let (node, publish) = (Arc::clone(node), Arc::clone(&outlet));
        let open = move || -> Result<_, Box<dyn Error + Send + Sync>> {
            let writer = Writer::open(&node.database, epoch)?;
            let is_paused = writer.is_paused()?;
            let engine = Engine::new(node.settings, clock::entropy_seed()?);
            // The thread ends with the last handle. Whatever it still commits, the fence checks.
            let (engine, _thread) =
                EngineHandle::open(engine, writer, &publish, Arc::clone(&node.metrics))?;
            Ok((engine, is_paused))
        };
        let (engine, is_paused) = spawn_blocking(open).await??;
        engine.ask(Command::Pause(is_paused)).await?;
        let (owners, next_link, ended, links) = Default::default();
        let is_paused = is_paused.into();
        Ok(Arc::new(Self { engine, outlet, owners, next_link, is_paused, ended, links }))
    }

    /// Runs the engine's timer, and returns when the engine has failed.
    pub(super) async fn run(&self) {
        tokio::select! {
            () = ticker::run(self.engine.clone(), Arc::clone(&self.outlet.timer)) => {}
            () = self.engine.closed() => {}
            () = self.ended.cancelled() => {}
        }
    }

    /// Takes no more commands, and waits until those that were taken are answered.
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
        let (down, messages) = mpsc::channel(QUEUED_MAX);
        let (id, links) = (self.next_link.fetch_add(1, Ordering::Relaxed), self.links.clone());
        links.spawn(async move {
            let overdue = async {
                self.ended.cancelled().await;
                tokio::time::sleep(LAST_REPLIES).await;
            };
            tokio::select! {
                _ended = self.serve(id, commands, &down) => {}
                () = down.closed() => {}
                () = overdue => {}
            }
            drop(down);
            self.disconnect(id).await;
        });
        messages
    }

    async fn serve(
        &self,
        id: LinkId,
        commands: BoxStream<'static, Command>,
        down: &mpsc::Sender<FromLeader>,
    ) -> Option<()> {
        let (mut events, hosts) = {
            let owners = self.owners.lock().await;
            (self.outlet.events.subscribe(), owners.keys().copied().collect())
        };
        down.send(FromLeader::Came(hosts)).await.ok()?;
        down.send(FromLeader::Paused(self.is_paused.load(Ordering::SeqCst))).await.ok()?;
        let (queue, mut queued) = mpsc::channel::<Submitted>(QUEUED_MAX);
        let intake = async move {
            let mut commands = std::pin::pin!(commands.take_until(self.ended.cancelled()));
            while let Some(command) = commands.next().await {
                queue.send(self.submit(id, command).await.ok()?).await.ok()?;
            }
            Some(())
        };
        let replies = async move {
            while let Some(submitted) = queued.recv().await {
                down.send(self.reply(submitted).await?).await.ok()?;
            }
            Some(())
        };
        let news = async {
            while let Ok((except, message)) = events.recv().await {
                if except != Some(id) {
                    down.send(Arc::unwrap_or_clone(message)).await.ok()?;
                }
            }
            None
        };
        tokio::select! {
            (_, done) = async { tokio::join!(intake, replies) } => done,
            lagged = news => lagged,
        }
    }

    async fn submit(&self, link: LinkId, command: Command) -> Result<Submitted, EngineError> {
        let _owners = match &command {
            Command::Come(presence) => {
                let mut owners = self.owners.lock().await;
                if owners.insert(presence.host, link) != Some(link) {
                    self.outlet.broadcast(Some(link), FromLeader::Came(vec![presence.host]));
                }
                Some(owners)
            }
            Command::Go(host) => {
                let mut owners = self.owners.lock().await;
                // It has connected to another coordinator meanwhile.
                if owners.get(host) != Some(&link) {
                    return Ok((None, None));
                }
                owners.remove(host);
                self.outlet.broadcast(None, FromLeader::Went(vec![*host]));
                Some(owners)
            }
            _ => None,
        };
        let pause = pause_of(&command);
        Ok((Some(self.engine.send(command).await?), pause))
    }

    /// `None` if the outcome will never be known. That ends the term.
    async fn reply(&self, (pending, pause): Submitted) -> Option<FromLeader> {
        let Some(pending) = pending else { return Some(FromLeader::Reply(Reply::Noted)) };
        let reply = match pending.answer().await {
            Ok(reply) => reply,
            Err(EngineError::Failed | EngineError::Full) => return Some(FromLeader::Failed),
            Err(_) => {
                self.ended.cancel();
                return None;
            }
        };
        if let Some(is_paused) = pause {
            self.is_paused.store(is_paused, Ordering::SeqCst);
            self.outlet.broadcast(None, FromLeader::Paused(is_paused));
        }
        if matches!(reply, Reply::Revoked | Reply::Forgotten { .. }) {
            self.outlet.broadcast(None, FromLeader::Revoked);
        }
        Some(FromLeader::Reply(reply))
    }

    /// Tells the engine that the hosts of a lost link are gone.
    async fn disconnect(&self, link: LinkId) {
        let gone = async {
            let mut owners = self.owners.lock().await;
            let hosts = owners.extract_if(.., |_, owner| *owner == link).map(|(host, _)| host);
            let hosts: Vec<HostId> = hosts.collect();
            self.outlet.broadcast(None, FromLeader::Went(hosts.clone()));
            for host in hosts {
                drop(self.engine.send(Command::Go(host)).await);
            }
        };
        self.ended.run_until_cancelled(gone).await;
    }
}
