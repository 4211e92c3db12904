//! The state of one worker's stream, and the commands and messages that it sends.
//!
//! An *assignment* is a unit that the engine picked this host for, such as an audit or a step of a
//! dispute.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures_util::future::BoxFuture;
use futures_util::stream::FuturesOrdered;
use manyhands_core::api::command::{Command, Renew, Renewal, Request};
use manyhands_core::api::reply::Reply;
use manyhands_core::base::address_block::AddressBlock;
use manyhands_core::base::id::{HostId, JobId};
use manyhands_core::host::availability::AvailabilityForecast;
use manyhands_core::internal::ConnectCommand;
use manyhands_core::schedule::host_tracker::Presence;
use manyhands_proto::identity::PublicKey;
use manyhands_proto::v1;
use manyhands_proto::v1::coordinator_message::Message as Out;
use tokio::sync::{broadcast, mpsc, oneshot};
use tonic::Status;

use super::demand::Demand;
use super::reports::{Batch, Credit};
use super::sent_leases::SentLeases;
use crate::auth::AccessWatch;
use crate::engine::{EngineError, HostConnection};
use crate::shared::Shared;

/// Messages are boxed, because a channel allocates space for 32 of them at once.
pub(super) type Outbound = mpsc::Sender<Box<Result<v1::CoordinatorMessage, Status>>>;

/// The outcome of a command, or `None` if nothing had to be sent to the engine.
pub(super) type CommandResult = Result<Option<Reply>, EngineError>;

/// The worker or tab that opens a stream.
#[derive(Debug)]
pub(super) struct Caller {
    pub(super) key: PublicKey,
    pub(super) block: Option<AddressBlock>,
    pub(super) access: AccessWatch,
}

/// What a command in flight is for.
pub(super) enum Purpose {
    /// The worker's lease request, with the offer queue's epoch when it was sent.
    Work {
        epoch: u64,
    },
    /// A lease request for an assignment, which the worker did not ask for.
    Assignment,
    Renew(Vec<Renewal>),
    Report(Batch),
    Claim(v1::Claim),
}

pub(super) struct Session {
    pub(super) shared: Arc<Shared>,
    pub(super) host: HostId,
    /// The key that signs the host's reports.
    pub(super) key: PublicKey,
    pub(super) access: AccessWatch,
    pub(super) block: Option<AddressBlock>,
    pub(super) availability: AvailabilityForecast,
    /// The presence that was last sent to the engine.
    pub(super) presence: Presence,
    pub(super) connection: HostConnection,
    pub(super) credit: Credit,
    pub(super) outbound: Outbound,
    pub(super) in_flight: FuturesOrdered<BoxFuture<'static, (Purpose, CommandResult)>>,
    pub(super) demand: Demand,
    pub(super) sent: SentLeases,
    /// Jobs that were described to the worker, and have not ended since.
    pub(super) known_jobs: BTreeSet<JobId>,
    pub(super) ended_jobs: broadcast::Receiver<JobId>,
    pub(super) owner: OwnerChannel,
    /// A liveness probe, which the worker's next message answers.
    pub(super) probe: Option<oneshot::Sender<()>>,
}

/// What the stream knows about the worker's display and remote control.
#[derive(Debug, Default)]
pub(super) struct OwnerChannel {
    /// Whether the worker understands `NoWork`.
    pub(super) shows_no_work: bool,
    /// The reason that was last sent.
    pub(super) no_work: v1::NoWork,
    /// Whether the worker allows remote control.
    pub(super) is_controlled: bool,
}

impl OwnerChannel {
    pub(super) fn new(shows_no_work: bool) -> Self {
        Self { shows_no_work, ..Self::default() }
    }

    /// Whether the worker shows a reason that may be about a job, and so may end with it.
    pub(super) fn has_reason(&self) -> bool {
        !self.no_work.reason.is_empty()
    }
}

impl Session {
    /// Updates the number of replicas that the worker runs in parallel, and the cores of one.
    pub(super) async fn set_slots(&mut self, slots: u32, cores: u32) -> Result<(), Status> {
        let [slots, cores] = [slots, cores].map(|it| u16::try_from(it).unwrap_or(u16::MAX));
        let presence = Presence { slots, cores, gives_back: true, ..self.presence };
        if presence != self.presence {
            self.presence = presence;
            self.announce_presence().await?;
            self.demand.invalidate_request();
        }
        Ok(())
    }

    /// Tells the engine that the host is connected, without waiting for a reply.
    pub(super) async fn announce_presence(&mut self) -> Result<(), Status> {
        Ok(self.shared.engine.send(ConnectCommand(self.presence)).await.map(drop)?)
    }

    /// Sets the number of leases that the worker wants.
    pub(super) async fn set_demand(&mut self, want: u32) -> Result<(), Status> {
        let max = self.shared.config.limits.batch_max;
        self.demand.want = if self.shared.draining.is_cancelled() { 0 } else { want.min(max) };
        if self.demand.want == 0 {
            self.connection.unpark();
        }
        self.request_leases().await
    }

    /// Requests the wanted leases, unless a request is in flight.
    pub(super) async fn request_leases(&mut self) -> Result<(), Status> {
        if self.sent.is_due() {
            return Ok(());
        }
        let Some(count) = self.demand.start_request() else { return Ok(()) };
        let epoch = self.connection.epoch();
        self.submit(self.lease_request(count), Purpose::Work { epoch }).await
    }

    /// Leases an assignment ahead of other work, even if the worker wants none. Otherwise a worker
    /// could choose which checks it takes part in.
    pub(super) async fn request_assignment(&mut self) -> Result<(), Status> {
        if self.shared.draining.is_cancelled() {
            return Ok(());
        }
        if self.demand.can_request() {
            return self.request_leases().await;
        }
        self.submit(self.lease_request(1), Purpose::Assignment).await
    }

    /// Requests an assignment if a dispute is waiting for this host. The host may have missed the
    /// notification, and loses trust if it does not respond.
    pub(super) async fn request_missed_assignment(&mut self) -> Result<(), Status> {
        let host = self.host;
        let disputes = self.shared.read(move |store| store.disputes_asking(host, 1)).await?;
        if disputes.is_empty() { Ok(()) } else { self.request_assignment().await }
    }

    fn lease_request(&self, count: u16) -> Command {
        let Self { host, block, availability, .. } = *self;
        Command::Request(Request { host, count, block, outlook: availability })
    }

    pub(super) async fn renew(&mut self, renewals: Vec<Renewal>) -> Result<(), Status> {
        if renewals.is_empty() {
            return Ok(());
        }
        let renew = Renew { host: self.host, renewals: renewals.clone() };
        self.submit(Command::Renew(renew), Purpose::Renew(renewals)).await
    }

    /// Sends a command to the engine, and queues its reply.
    pub(super) async fn submit(
        &mut self,
        command: Command,
        purpose: Purpose,
    ) -> Result<(), Status> {
        let pending = self.shared.engine.send(command).await?;
        self.in_flight
            .push_back(Box::pin(async move { (purpose, pending.wait().await.map(Some)) }));
        Ok(())
    }

    /// Sends a message to the worker, waiting if its queue is full.
    pub(super) async fn send(&mut self, message: Out) -> Result<(), Status> {
        let message = v1::CoordinatorMessage { message: Some(message) };
        let disconnected = |_unsent| Status::cancelled("the worker has disconnected");
        self.outbound.send(Box::new(Ok(message))).await.map_err(disconnected)
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        self.demand.release_offer(&self.connection);
    }
}
