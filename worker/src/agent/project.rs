//! Drives the state machine of one project: turns I/O into its events, and performs its actions.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::ReplicaId;
use manyhands_core::base::key::Key;
use manyhands_core::worker::protocol::{self, Action, Event, Protocol, RunEvent};
use manyhands_proto::identity::Identity;
use manyhands_proto::invite::Invite;
use manyhands_proto::v1::coordinator_message::Message;
use manyhands_proto::{convert, v1};
use rand_core::Rng as _;
use tokio::sync::{mpsc, watch};

use super::connection::Connection;
use super::credit::CreditTracker;
use super::job::NativeAllowance;
use super::machine::{Machine, ProjectIndex};
use super::recovery;
use super::resources::Native;
use super::run_spec;
use super::science::Science;
use super::site::Site;
use super::tasks::{Finished, TaskRunner};
use crate::cache::Cache;
use crate::clock;
use crate::config::Config;
use crate::data_folder::coordinator_name;
use crate::error::WorkerError;
use crate::link::{LinkEvent, SessionError};
use crate::peers::Peers;
use crate::spool::{Progress, Restored, Spool, SpoolStopped};
use crate::state_files::StateFiles;

/// One project's state machine and its I/O resources.
#[derive(Debug)]
pub(super) struct Project {
    pub(super) index: ProjectIndex,
    /// The name in the settings, or else the coordinator's address.
    pub(super) name: String,
    /// Its weight among the machine's projects.
    pub(super) share: u32,
    pub(super) protocol: Protocol<Native>,
    pub(super) connection: Connection,
    pub(super) tasks: TaskRunner,
    pub(super) cache: Cache,
    pub(super) peers: Peers,
    pub(super) spool: Spool,
    pub(super) site: Site,
    pub(super) science: Science,
    pub(super) credit: CreditTracker,
    pub(super) state_files: StateFiles,
    /// Total CPU time of finished runs.
    pub(super) computed_ms: u64,
    invite: Invite,
    capabilities: v1::Capabilities,
    identity: Identity,
    was_enrolled: bool,
    link: mpsc::Receiver<LinkEvent>,
    durable: watch::Receiver<Progress>,
}

/// The arguments of [`Project::open`].
#[derive(Debug)]
pub(crate) struct ProjectParts {
    pub(crate) invite: Invite,
    pub(crate) name: String,
    pub(crate) share: u32,
    pub(crate) capabilities: v1::Capabilities,
    pub(crate) native: Option<NativeAllowance>,
    pub(crate) identity: Identity,
    pub(crate) cache: Cache,
    pub(crate) peers: Peers,
    pub(crate) spool: Spool,
    /// The spool's contents at startup.
    pub(crate) restored: Restored,
    pub(crate) state_files: StateFiles,
    pub(crate) link: mpsc::Receiver<LinkEvent>,
}

/// Why a project woke up.
#[derive(Debug)]
pub(super) enum Wakeup {
    Link(LinkEvent),
    Task(Finished),
    Spool(Result<Progress, SpoolStopped>),
    /// The stream's queue has capacity again.
    Writable,
}

impl Project {
    pub(super) async fn open(
        index: ProjectIndex,
        parts: ProjectParts,
        config: &Config,
    ) -> Result<Self, WorkerError> {
        let ProjectParts { invite, name, share, capabilities, identity, cache, peers, .. } = parts;
        let ProjectParts { native, spool, restored, state_files, link, .. } = parts;
        let was_enrolled = restored.enrolment.is_some();
        let recovered = recovery::recover(restored, &cache, &identity).await?;
        let config = protocol::Config {
            key: key(&identity),
            slots: config.slots.get(),
            checkpoint_upload_bytes_max: config.checkpoint_upload_bytes_max,
            choose_after: config.choose_after,
            seed: clock::seeded_rng().next_u64(),
        };
        Ok(Self {
            index,
            name,
            share,
            protocol: Protocol::new(&config, recovered, clock::monotonic()),
            connection: Connection::new(),
            tasks: TaskRunner::new(cache.clone(), identity.clone(), native),
            cache,
            peers,
            durable: spool.durable(),
            spool,
            site: Site::default(),
            science: Science::default(),
            credit: CreditTracker::load(&state_files),
            state_files,
            computed_ms: 0,
            invite,
            capabilities,
            identity,
            was_enrolled,
            link,
        })
    }

    /// Waits for I/O. Cancel-safe.
    pub(super) async fn wait(&mut self) -> Wakeup {
        tokio::select! {
            Some(event) = self.link.recv() => Wakeup::Link(event),
            Some(finished) = self.tasks.next() => Wakeup::Task(finished),
            changed = self.durable.changed() => Wakeup::Spool(match changed {
                Ok(()) => Ok(self.durable.borrow_and_update().clone()),
                Err(_closed) => Err(SpoolStopped),
            }),
            () = self.connection.writable() => Wakeup::Writable,
        }
    }

    pub(super) fn on_wakeup(
        &mut self,
        wakeup: Wakeup,
        machine: &mut Machine,
    ) -> Result<(), WorkerError> {
        match wakeup {
            Wakeup::Link(event) => self.on_link(event, machine)?,
            Wakeup::Task(finished) => self.on_task(finished, machine),
            Wakeup::Spool(progress) => {
                let Progress { last_durable, error } = progress?;
                self.handle(error.map_or(Event::Synced(last_durable), Event::SyncFailed));
            }
            Wakeup::Writable => {}
        }
        Ok(())
    }

    pub(super) fn handle(&mut self, event: Event<Native>) {
        self.protocol.handle(event, clock::monotonic());
    }

    pub(super) fn on_run(&mut self, replica: ReplicaId, event: RunEvent<Native>) {
        self.handle(Event::Run(replica, event));
    }

    /// Performs all pending actions.
    pub(super) async fn perform(&mut self, machine: &mut Machine) -> Result<(), WorkerError> {
        let now = clock::monotonic();
        let peers = PeerAdapter { identity: &self.identity, peers: &self.peers };
        self.protocol.choose_units(&peers, now);
        while let Some(action) = self.protocol.poll_action(now) {
            match action {
                Action::Persist(change) => drop(self.spool.append(change.into()).await?),
                Action::Spawn(id, task) => {
                    let started = self.tasks.start(
                        (id, task),
                        &self.connection,
                        machine,
                        self.protocol.jobs(),
                    );
                    if let Some(finished) = started.await {
                        self.on_task(finished, machine);
                    }
                }
                Action::Cancel(id) => self.tasks.cancel(id),
                Action::Kill(replica) => machine.abandon(self.index, replica),
                Action::Delete(pin) => Arc::into_inner(pin).into_iter().for_each(|it| it.discard()),
                Action::Evict(retained) => {
                    self.cache.evict_unused(|digest| retained.contains(&digest))
                }
                Action::VerifyCache => self.cache.invalidate(),
                Action::Subscribe(manifests) => self.peers.set_self_assigned_jobs(&manifests),
                Action::Publish(commitment) => self.peers.commit(commitment),
                Action::ShowError(message) => machine.record_error(&message),
                Action::Log(replica, message) => tracing::info!(%replica, "{message}"),
            }
        }
        Ok(())
    }

    /// Sends pending renewals, claims, reports and lease requests.
    pub(super) fn send(&mut self) {
        let now = clock::monotonic();
        self.connection.send(&self.identity, || self.protocol.poll_message(now));
    }

    /// Whether the project has an unfinished lease, or an undelivered report while connected.
    pub(super) fn has_work(&self) -> bool {
        let is_delivering = self.connection.attached.is_some() && !self.protocol.is_delivered();
        self.protocol.leases().open() > 0 || is_delivering
    }

    /// The memory limit of the lease that would start next, if the machine has cores for one. None
    /// starts while undelivered outputs exceed the cache's limit.
    pub(super) fn next_memory_bytes(&self, machine: &Machine) -> Option<u64> {
        let next = self.protocol.next_admitted(|cores| machine.may_start(cores))?;
        if self.protocol.leases().ended() > 0 && self.cache.is_over_limit() {
            return None;
        }
        let draft = next.job.as_ref()?.manifest.draft();
        Some(run_spec::limits(draft, next.grant.lease.raised_limits()).memory_bytes)
    }

    /// Whether nothing is left to compute or to report.
    pub(super) fn is_empty(&self) -> bool {
        self.protocol.leases().iter().next().is_none() && self.protocol.is_delivered()
    }

    /// The name to display. One in the settings takes precedence over the project's own.
    pub(super) fn title(&self) -> String {
        let own = self.science.name().filter(|_| self.name == self.invite.endpoint().to_string());
        own.unwrap_or_else(|| self.name.clone())
    }

    /// The address of the connected coordinator, or else the invite's address.
    pub(super) fn address(&self) -> String {
        match &self.connection.attached {
            Some(attached) => attached.endpoint.to_string(),
            None => self.invite.endpoint().to_string(),
        }
    }

    fn on_task(&mut self, finished: Finished, machine: &mut Machine) {
        let Finished { id, result, frees_slot } = finished;
        if let Some(slot) = frees_slot.and_then(|replica| machine.slot_of(self.index, replica)) {
            if result.is_err() {
                machine.clear_folder(slot);
            }
            machine.free(slot);
        }
        self.handle(Event::Finished(id, result));
    }

    fn on_link(&mut self, event: LinkEvent, machine: &mut Machine) -> Result<(), WorkerError> {
        match event {
            LinkEvent::Enrolled(host) => {
                tracing::info!(host, "enrolled with the coordinator");
                self.was_enrolled = true;
                // Its owner can then sign in even if the host is never admitted.
                self.state_files.write_address(&self.invite);
                self.handle(Event::Enrolled(coordinator_name(&self.invite), host));
            }
            LinkEvent::Hello(reply) => {
                let protocol::Hello { held, claims } = self.protocol.hello();
                // The link may have closed in the meantime.
                drop(reply.send(v1::Hello {
                    capabilities: Some(self.capabilities.clone()),
                    held: held.into_iter().map(Into::into).collect(),
                    claims: claims.into_iter().map(Into::into).collect(),
                    process: Bytes::copy_from_slice(&machine.process_id),
                    shows_no_work: true,
                }));
            }
            LinkEvent::Attached(attached) => {
                machine.pilot.on_connected();
                self.state_files.write_address(&self.invite);
                self.handle(Event::Connected((&attached.welcome).into()));
                self.science.attach(attached.channel.clone());
                self.connection.attach(attached);
            }
            LinkEvent::Message(message) => self.on_message(message, machine),
            // Another machine is connected with the same key.
            LinkEvent::Detached(SessionError::Copied) => {
                return Err(WorkerError::Copied(self.index.0));
            }
            LinkEvent::Detached(reason) => {
                self.handle(Event::Disconnected);
                self.connection.detach(&reason);
                self.science.detach();
                self.site.detach();
                // With several projects the worker continues, and its status shows the refusal.
                if !machine.has_several_projects() && !self.was_enrolled && reason.is_permanent() {
                    return Err(WorkerError::Refused(Box::new(reason)));
                }
            }
        }
        Ok(())
    }

    fn on_message(&mut self, message: Message, machine: &Machine) {
        let mut credit_micro = None;
        match &message {
            Message::Notices(notices) => self.site.set_notices(notices),
            Message::NoWork(no_work) => self.site.set_no_work(no_work),
            Message::Command(command) => self.site.command = Some(command.action()),
            Message::Drain(_) => tracing::info!("the coordinator is shutting down"),
            Message::Acknowledged(acknowledged) => {
                credit_micro = Some(acknowledged.credit_micro);
                for v1::RefusedReport { replica, reason } in &acknowledged.refused {
                    tracing::warn!(?replica, reason, "the coordinator refused a unit's report");
                }
            }
            _ => {}
        }
        let mut log_invalid =
            |error| tracing::warn!(%error, "the coordinator sent an invalid message");
        let Some(message) = convert::inbound(message, &mut log_invalid) else { return };
        let before = self.protocol.acknowledged();
        self.handle(Event::Received(message));
        if let Some(credit_micro) = credit_micro {
            let reports = self.protocol.acknowledged() - before;
            self.credit.on_acknowledged(reports, credit_micro, &machine.status);
            self.cache.trim();
        }
    }
}

/// Gives the state machine the peer information that it needs to self-assign units.
struct PeerAdapter<'a> {
    identity: &'a Identity,
    peers: &'a Peers,
}

impl protocol::Peers for PeerAdapter<'_> {
    fn keys(&self) -> (Key, BTreeSet<Key>) {
        (key(self.identity), self.peers.known_keys())
    }

    fn have_done(&self, manifest: &Digest, unit: u32) -> bool {
        self.peers.is_done_by_peer(manifest, unit)
    }
}

fn key(identity: &Identity) -> Key {
    Key(*identity.public_key().as_bytes())
}
