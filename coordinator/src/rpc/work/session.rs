//! A worker's stream, from its Hello to its end.
//!
//! Each of the worker's messages becomes a command that is handed to the engine at once; answers
//! come back in the same order. So a worker may send reports and its next wish together, and both
//! are made durable by the same flush.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures_util::stream::{BoxStream, FuturesOrdered};
use futures_util::{StreamExt as _, TryStreamExt as _};
use manyhands_core::api::command::{Command, Renewal, Request};
use manyhands_core::api::offers::{Miss, Offer};
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::{Reply, Reported};
use manyhands_core::base::address_block::AddressBlock;
use manyhands_core::base::id::{HostId, JobId, ReplicaId};
use manyhands_core::host::availability::AvailabilityForecast;
use manyhands_core::schedule::host_tracker::Presence;
use manyhands_proto::convert;
use manyhands_proto::identity::PublicKey;
use manyhands_proto::v1;
use manyhands_proto::v1::coordinator_message::Message as Out;
use manyhands_proto::v1::worker_message::Message as In;
use tokio::sync::{broadcast, mpsc, oneshot};
use tonic::Status;

use super::doubt::SentLeases;
use super::reports::{Batch, Credit};
use super::wishes::Wishes;
use super::{claims, hello, reports};
use crate::engine::{EngineError, Pending};
use crate::hub::HostConnection;
use crate::notices::Notice;
use crate::rpc::{Shared, status};

/// Commands of one stream that may wait for their answers; then it is not read further.
const IN_FLIGHT_MAX: usize = 8;

/// Bytes by which processes of one host are told apart.
const PROCESS_BYTES: usize = 16;

/// A stream that was told to drain ends when nothing was said for so long.
const QUIET: Duration = Duration::from_millis(300);

/// Boxed, because a channel allocates room for 32 messages at once.
type Outbound = mpsc::Sender<Box<Result<v1::CoordinatorMessage, Status>>>;

type Inbound = BoxStream<'static, Result<v1::WorkerMessage, Status>>;

/// Who opens a stream.
#[derive(Clone, Copy, Debug)]
pub(super) struct Caller {
    pub(super) key: PublicKey,
    pub(super) block: Option<AddressBlock>,
    pub(super) is_browser: bool,
}

/// What an answer will be the answer to.
pub(super) enum Asked {
    /// A wish, with the mark of when it was made.
    Work {
        epoch: u64,
    },
    /// Nothing the worker said: it was its turn.
    Turn,
    Renew(Vec<Renewal>),
    Report(Batch),
    Claim(v1::Claim),
}

/// One worker's stream.
pub(super) struct Session {
    pub(super) shared: Arc<Shared>,
    pub(super) host: HostId,
    /// With which it signs.
    pub(super) key: PublicKey,
    /// From which public block its stream comes.
    pub(super) block: Option<AddressBlock>,
    /// What its machine expects of itself.
    outlook: AvailabilityForecast,
    /// What the engine knows of its being here.
    presence: Presence,
    pub(super) connection: HostConnection,
    credit: Credit,
    outbound: Outbound,
    in_flight: FuturesOrdered<InFlight>,
    wishes: Wishes,
    pub(super) sent: SentLeases,
    /// Jobs that were named to the worker, and have not ended since.
    pub(super) named: BTreeSet<JobId>,
    ended: broadcast::Receiver<JobId>,
    /// Who wants to know whether the worker is alive.
    probed_by: Option<oneshot::Sender<()>>,
}

type InFlight =
    std::pin::Pin<Box<dyn Future<Output = (Asked, Result<Option<Reply>, EngineError>)> + Send>>;

/// Serves a stream to its end. Large steps are boxed, so that an idle host does not pay for them.
pub(super) async fn serve(
    shared: Arc<Shared>,
    caller: Caller,
    mut inbound: Inbound,
    outbound: Outbound,
) -> Result<(), Status> {
    let Caller { key, block, .. } = caller;
    let patience = shared.config.limits.request_time;
    let first = tokio::time::timeout(patience, inbound.try_next()).await;
    let first = first.map_err(|_late| Status::deadline_exceeded("hello: never came"))??;
    let Some(In::Hello(greeting)) = first.and_then(|first| first.message) else {
        return Err(Status::failed_precondition("hello: must be the first message"));
    };
    let process = greeting.process.iter().copied().take(PROCESS_BYTES).collect();
    let (host, connection) =
        Box::pin(hello::register(&shared, caller, greeting.capabilities, process)).await?;
    let ended = shared.hub.ended();
    let mut session = Session {
        shared,
        host: host.id,
        key,
        block,
        outlook: AvailabilityForecast::ALWAYS,
        presence: Presence { host: host.id, slots: host.capabilities.slots, gives_back: false },
        credit: Credit::of(&host),
        connection,
        outbound,
        in_flight: FuturesOrdered::new(),
        wishes: Wishes::default(),
        sent: SentLeases::default(),
        named: BTreeSet::new(),
        ended,
        probed_by: None,
    };
    session.come().await?;
    Box::pin(hello::welcome(&mut session, &host, greeting.held, greeting.claims)).await?;
    session.take_turn_if_called().await?;
    let (engine, superseded) =
        (session.shared.engine.clone(), session.connection.superseded.clone());
    let ended = session.run(inbound).await;
    if !superseded.is_cancelled() {
        // A coordinator that stops forgets who is here anyway.
        drop(engine.send(Command::Go(host.id)).await);
    }
    ended
}

impl Session {
    async fn run(mut self, mut inbound: Inbound) -> Result<(), Status> {
        let draining = self.shared.draining.clone();
        let superseded = self.connection.superseded.clone();
        let dismissed = self.connection.dismissed.clone();
        let forgotten = Refusal::HostForgotten(self.host);
        let mut is_drained = false;
        let mut notices = self.shared.notices.subscribe();
        let mut lost_blobs = self.shared.repairs.requests();
        loop {
            if self.sent.is_due() && self.in_flight.is_empty() {
                Box::pin(self.sent.reconcile(&self.shared, self.host)).await?;
                // The lost reply may have been to its turn.
                self.take_turn_if_called().await?;
                self.ask().await?;
            }
            let has_room = self.in_flight.len() < IN_FLIGHT_MAX && !self.sent.is_due();
            let is_idle = self.in_flight.is_empty();
            tokio::select! {
                () = superseded.cancelled() => return Err(superseded_status()),
                () = dismissed.cancelled() => return Err(status::refused(&forgotten)),
                message = inbound.try_next(), if has_room => match message? {
                    Some(message) => Box::pin(self.take(message)).await?,
                    None => break,
                },
                Some((asked, answer)) = self.in_flight.next() => {
                    Box::pin(self.answered(asked, answer)).await?;
                }
                Some(offer) = self.connection.offers.recv() => self.offered(offer).await?,
                Some(()) = self.connection.turns.recv(), if has_room => self.take_turn().await?,
                // Of those that it missed it is not told: it is a hint.
                Ok(job) = self.ended.recv() => self.job_ended(job).await?,
                Some(replicas) = self.connection.aborts.recv() => self.abort(replicas).await?,
                Some(told) = self.connection.probes.recv() => {
                    self.probed_by = Some(told);
                    self.send(Out::Probe(v1::Probe {})).await?;
                }
                Some(Some(all)) = notices.next() => self.notify(all).await?,
                Ok(()) = lost_blobs.changed() => {
                    let request = lost_blobs.borrow_and_update().for_host(self.host);
                    if let Some(request) = request {
                        self.send(Out::LostBlobs(request)).await?;
                    }
                }
                Some(replicas) = self.connection.calls.recv() => self.call_back(replicas).await?,
                () = self.wishes.another_look() => self.ask().await?,
                () = draining.cancelled(), if !is_drained => {
                    is_drained = true;
                    self.wish(0).await?;
                    self.send(Out::Drain(v1::Drain {})).await?;
                }
                () = tokio::time::sleep(QUIET), if is_drained && is_idle => return Ok(()),
            }
        }
        // The worker has nothing more to say, but may wait for answers.
        while let Some((asked, answer)) = self.in_flight.next().await {
            Box::pin(self.answered(asked, answer)).await?;
        }
        Ok(())
    }

    async fn take(&mut self, message: v1::WorkerMessage) -> Result<(), Status> {
        if let Some(told) = self.probed_by.take()
            && told.send(()).is_err()
        {
            tracing::debug!(host = %self.host, "whoever asked for a sign of life is gone");
        }
        match message.message {
            Some(In::Want(want)) => {
                self.outlook = convert::outlook(want.outlook).map_err(status::wire)?;
                if let Some(slots) = want.slots {
                    self.rests_or_computes(slots).await?;
                }
                self.wish(want.leases).await
            }
            Some(In::Renew(renew)) => {
                self.bounded("renew.renewals", renew.renewals.len())?;
                let renewals = convert::renewals(renew).map_err(status::wire)?;
                let renewals = reports::held_checkpoints(&self.shared, renewals).await?;
                self.renew(renewals).await
            }
            Some(In::Reports(batch)) => {
                self.bounded("reports.reports", batch.reports.len())?;
                reports::take(self, batch).await
            }
            Some(In::Claim(claim)) => self.take_claim(claim).await,
            Some(In::Hello(_)) => Err(Status::failed_precondition("hello: came twice")),
            None => Err(Status::invalid_argument("message: is missing or not known here")),
        }
    }

    async fn answered(
        &mut self,
        asked: Asked,
        answer: Result<Option<Reply>, EngineError>,
    ) -> Result<(), Status> {
        if matches!(
            (&asked, &answer),
            (Asked::Work { .. } | Asked::Turn, Err(EngineError::InDoubt))
        ) {
            if matches!(asked, Asked::Work { .. }) {
                self.wishes.granted(&self.connection, 0);
            }
            self.sent.doubt();
            return Ok(());
        }
        let reply = match (&asked, answer.map_err(status::engine)?) {
            // It is as if others had all of its units.
            (Asked::Claim(_), reply) => reply,
            (_, Some(Reply::Refused(refusal))) => return Err(status::refused(&refusal)),
            (_, reply) => reply,
        };
        match (asked, reply) {
            (Asked::Work { epoch }, Some(Reply::Leased(leased))) => {
                let granted = u32::try_from(leased.leases.len()).unwrap_or(u32::MAX);
                let (miss, is_served) = (Miss::new(epoch, &leased), leased.is_served);
                self.wishes.granted(&self.connection, granted);
                self.send_leases(leased).await?;
                if self.wishes.is_outdated() || (granted > 0 && !is_served) {
                    self.ask().await
                } else if is_served {
                    // It is called when it may have more.
                    Ok(())
                } else {
                    self.wait(miss).await
                }
            }
            (Asked::Turn, Some(Reply::Leased(leased))) => {
                let is_granted = !leased.leases.is_empty();
                self.send_leases(leased).await?;
                // It may be its turn for more than one unit.
                if is_granted { self.ask().await } else { Ok(()) }
            }
            (Asked::Renew(renewals), Some(Reply::Renewed(answers))) => {
                let (renewed, abort) = convert::renewed(&renewals, answers);
                self.send(Out::Renewed(renewed)).await?;
                if abort.replicas.is_empty() {
                    return Ok(());
                }
                self.send(Out::Abort(abort)).await
            }
            (Asked::Claim(claim), Some(reply)) => {
                let claimed = claims::claimed(reply, &claim)?;
                self.send_claimed(claim.job, claimed).await
            }
            (Asked::Report(batch), None) => self.acknowledge(batch, Vec::new()).await,
            (Asked::Report(batch), Some(Reply::Reported(outcomes))) => {
                self.acknowledge(batch, outcomes).await
            }
            _ => Err(status::confused()),
        }
    }

    async fn acknowledge(&mut self, batch: Batch, outcomes: Vec<Reported>) -> Result<(), Status> {
        self.sent.remove(&batch.decided);
        let credit_micro = self.credit.micro(&self.shared, self.host).await?;
        self.send(batch.acknowledged(outcomes, credit_micro)).await
    }

    /// The worker computes so many replicas side by side from now on.
    async fn rests_or_computes(&mut self, slots: u32) -> Result<(), Status> {
        let slots = u16::try_from(slots).unwrap_or(u16::MAX);
        let presence = Presence { slots, gives_back: true, ..self.presence };
        if presence == self.presence {
            return Ok(());
        }
        self.presence = presence;
        self.come().await?;
        self.wishes.may_have_more();
        Ok(())
    }

    /// Tells the engine that the host is here. There is no answer to wait for.
    async fn come(&mut self) -> Result<(), Status> {
        let command = Command::Come(self.presence);
        self.shared.engine.send(command).await.map(drop).map_err(status::engine)
    }

    /// The worker would take so many leases from now on.
    async fn wish(&mut self, want: u32) -> Result<(), Status> {
        let most = self.shared.config.limits.batch_max;
        self.wishes.want = if self.shared.draining.is_cancelled() { 0 } else { want.min(most) };
        if self.wishes.want == 0 {
            self.connection.unpark();
        }
        self.ask().await
    }

    /// Asks the engine for what is wished, unless that is done already.
    async fn ask(&mut self) -> Result<(), Status> {
        if self.sent.is_due() {
            return Ok(());
        }
        let Some(count) = self.wishes.ask() else { return Ok(()) };
        let epoch = self.connection.epoch();
        let request = self.request(count);
        self.hand_in(request, Asked::Work { epoch }).await
    }

    /// There was no work: waits in the queue, or asks again if there may be some by now.
    async fn wait(&mut self, miss: Miss) -> Result<(), Status> {
        if self.wishes.wait(&self.connection, miss) { self.ask().await } else { Ok(()) }
    }

    async fn offered(&mut self, offer: Offer) -> Result<(), Status> {
        self.wishes.take_up(&self.connection, offer);
        self.ask().await
    }

    /// This host was drawn: it gets that unit now, before all that it wishes for, and also if it
    /// wishes for nothing, or it could choose what it is asked.
    async fn take_turn(&mut self) -> Result<(), Status> {
        if self.shared.draining.is_cancelled() {
            return Ok(());
        }
        if self.wishes.may_ask() {
            return self.ask().await;
        }
        let request = self.request(1);
        self.hand_in(request, Asked::Turn).await
    }

    async fn take_turn_if_called(&mut self) -> Result<(), Status> {
        let is_called = hello::is_called(&self.shared, self.host).await?;
        if is_called { self.take_turn().await } else { Ok(()) }
    }

    fn request(&self, count: u16) -> Command {
        let Self { host, block, outlook, .. } = *self;
        Command::Request(Request { host, count, block, outlook })
    }

    pub(super) async fn renew(&mut self, renewals: Vec<Renewal>) -> Result<(), Status> {
        if renewals.is_empty() {
            return Ok(());
        }
        let renew =
            manyhands_core::api::command::Renew { host: self.host, renewals: renewals.clone() };
        self.hand_in(Command::Renew(renew), Asked::Renew(renewals)).await
    }

    pub(super) async fn hand_in(&mut self, command: Command, asked: Asked) -> Result<(), Status> {
        let pending: Pending = self.shared.engine.send(command).await.map_err(status::engine)?;
        let answer = async move { (asked, pending.answer().await.map(Some)) };
        self.in_flight.push_back(Box::pin(answer));
        Ok(())
    }

    /// Puts an answer that needs no decision in line with the others.
    pub(super) fn answer_in_turn(&mut self, asked: Asked) {
        self.in_flight.push_back(Box::pin(async move { (asked, Ok(None)) }));
    }

    async fn abort(&mut self, replicas: Vec<ReplicaId>) -> Result<(), Status> {
        self.sent.remove(&replicas);
        let replicas = replicas.into_iter().map(Into::into).collect();
        self.send(Out::Abort(v1::Abort { replicas })).await
    }

    async fn call_back(&mut self, replicas: Vec<ReplicaId>) -> Result<(), Status> {
        let replicas = replicas.into_iter().map(Into::into).collect();
        self.send(Out::CallBack(v1::CallBack { replicas })).await
    }

    /// Tells what is new for everybody, and of papers that this host has helped with.
    async fn notify(&mut self, all: Arc<[Notice]>) -> Result<(), Status> {
        let host = self.host;
        let notices = self.shared.reader.read(move |store| Notice::for_host(&all, host, store));
        let notices = notices.await.map_err(status::engine)?;
        self.send(Out::Notices(v1::Notices { notices })).await
    }

    async fn job_ended(&mut self, job: JobId) -> Result<(), Status> {
        if !self.named.remove(&job) {
            return Ok(());
        }
        self.send(Out::Ended(v1::JobEnded { job: job.0 })).await
    }

    /// Sends to the worker, waiting while it is slow.
    pub(super) async fn send(&mut self, message: Out) -> Result<(), Status> {
        let message = v1::CoordinatorMessage { message: Some(message) };
        let gone = |_unsent| Status::cancelled("the worker is gone");
        self.outbound.send(Box::new(Ok(message))).await.map_err(gone)
    }

    fn bounded(&self, field: &str, items: usize) -> Result<(), Status> {
        let max = self.shared.config.limits.batch_max;
        if usize::try_from(max).is_ok_and(|max| items <= max) {
            return Ok(());
        }
        let many = format!("{field}: has {items} items where at most {max} are allowed");
        Err(Status::invalid_argument(many))
    }
}

fn superseded_status() -> Status {
    Status::aborted("a newer stream of this host has taken over")
}

impl Drop for Session {
    fn drop(&mut self) {
        self.wishes.give_up(&self.connection);
    }
}
