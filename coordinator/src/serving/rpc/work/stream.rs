//! The event loop of a worker's stream, from its `Hello` to its end.
//!
//! Each message becomes a command that goes to the engine at once, and replies return in the same
//! order. So a worker may send its reports and its next lease request together, and one flush makes
//! both durable.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures_util::stream::FuturesOrdered;
use futures_util::{StreamExt as _, TryStreamExt as _};
use manyhands_core::api::command::{Command, Report};
use manyhands_core::api::reply::{Reply, Reported};
use manyhands_core::base::id::{JobId, ReplicaId};
use manyhands_core::host::availability::AvailabilityForecast;
use manyhands_core::internal::{DisconnectCommand, UnmetRequest};
use manyhands_core::schedule::host_tracker::Presence;
use manyhands_proto::v1::coordinator_message::Message as Out;
use manyhands_proto::v1::worker_message::Message as In;
use manyhands_proto::{convert, v1};
use manyhands_site::{Notice, StatusStream};
use tokio::time::{sleep, timeout};
use tonic::Status;

use super::demand::Demand;
use super::remote::command_due;
use super::reports::{Batch, Credit, Validated};
use super::sent_leases::SentLeases;
use super::session::{Caller, CommandResult, Outbound, OwnerChannel, Purpose, Session};
use super::{claims, hello, leases, reports};
use crate::auth::{AccessError, engine_key};
use crate::engine::EngineError;
use crate::serving::rpc::types::check_length;
use crate::shared::{BlobRequest, Shared, UploadWait, notices_for, status, unexpected_reply};

/// With this many commands in flight, the stream is not read further.
const IN_FLIGHT_MAX: usize = 8;

/// The length of the id that distinguishes processes with the same host key.
const PROCESS_BYTES: usize = 16;

/// A draining stream ends after it has been idle for this long.
const DRAIN_IDLE: Duration = Duration::from_millis(300);

type Inbound = StatusStream<v1::WorkerMessage>;

/// Serves a stream to its end. Large futures are boxed to keep an idle host's memory small.
pub(super) async fn serve(
    shared: Arc<Shared>,
    caller: Caller,
    mut inbound: Inbound,
    outbound: Outbound,
) -> Result<(), Status> {
    let first = timeout(shared.config.limits.request_time, inbound.try_next()).await;
    let first = first
        .map_err(|_elapsed| Status::deadline_exceeded("the worker's handshake timed out"))??;
    let Some(In::Hello(greeting)) = first.and_then(|first| first.message) else {
        return Err(Status::failed_precondition("the worker did not start with a handshake"));
    };
    let process = greeting.process.iter().copied().take(PROCESS_BYTES).collect();
    let (host, connection) =
        Box::pin(hello::register(&shared, &caller, greeting.capabilities, process)).await?;
    let engine = shared.engine.clone();
    let superseded = connection.superseded.clone();
    let slots = host.capabilities.slots;
    let mut session = Session {
        ended_jobs: shared.hub.ended(),
        shared,
        host: host.id,
        key: caller.key,
        access: caller.access,
        block: caller.block,
        availability: AvailabilityForecast::ALWAYS,
        presence: Presence { host: host.id, slots, gives_back: false, cores: slots },
        credit: Credit::new(&host),
        connection,
        outbound,
        in_flight: FuturesOrdered::new(),
        demand: Demand::default(),
        sent: SentLeases::default(),
        known_jobs: BTreeSet::new(),
        owner: OwnerChannel::new(greeting.shows_no_work),
        probe: None,
    };
    session.announce_presence().await?;
    Box::pin(hello::welcome(&mut session, &host, greeting.held, greeting.claims)).await?;
    session.request_missed_assignment().await?;
    let result = session.run(inbound).await;
    if session.owner.is_controlled && !superseded.is_cancelled() {
        Box::pin(session.store_status(v1::RemoteStatus::default())).await;
    }
    if !superseded.is_cancelled() {
        session.set_data_limited(false);
    }
    drop(session);
    if !superseded.is_cancelled() {
        // This fails only if the engine is stopping, which discards all presence anyway.
        drop(engine.send(DisconnectCommand(host.id)).await);
    }
    result
}

impl Session {
    fn set_data_limited(&self, is_limited: bool) {
        let (waits, key) = (&self.shared.upload_waits, engine_key(self.key));
        match is_limited {
            true => waits.set(key, UploadWait::DataLimit),
            false => waits.clear(&key, |wait| *wait == UploadWait::DataLimit),
        }
    }

    async fn run(&mut self, mut inbound: Inbound) -> Result<(), Status> {
        let draining = self.shared.draining.clone();
        let superseded = self.connection.superseded.clone();
        let mut is_draining = false;
        let mut notices = self.shared.notices.subscribe();
        let mut lost_blobs = self.shared.repairs.request.subscribe();
        loop {
            if self.sent.is_due() && self.in_flight.is_empty() {
                Box::pin(self.sent.reconcile(&self.shared, self.host)).await?;
                // The lost reply may have been for an assignment.
                self.request_missed_assignment().await?;
                self.request_leases().await?;
            }
            let can_submit = self.in_flight.len() < IN_FLIGHT_MAX && !self.sent.is_due();
            let is_idle = self.in_flight.is_empty();
            tokio::select! {
                () = superseded.cancelled() => {
                    return Err(Status::aborted("this host has opened a newer connection"));
                }
                () = self.access.changed() => Box::pin(self.check_access()).await?,
                message = inbound.try_next(), if can_submit => match message? {
                    Some(message) => Box::pin(self.handle_message(message)).await?,
                    None => break,
                },
                Some((purpose, result)) = self.in_flight.next() => {
                    Box::pin(self.handle_reply(purpose, result)).await?;
                }
                Some(offer) = self.connection.offers.recv() => {
                    self.demand.handle_offer(&self.connection, offer);
                    self.request_leases().await?;
                }
                Some(()) = self.connection.assignments.recv(), if can_submit => {
                    self.request_assignment().await?;
                }
                // These are only hints, so a lagging stream may skip some.
                Ok(job) = self.ended_jobs.recv() => self.on_job_ended(job).await?,
                () = command_due(&self.shared, self.host), if self.owner.is_controlled => {
                    Box::pin(self.forward_command()).await?;
                }
                Some(replicas) = self.connection.aborts.recv() => self.abort(replicas).await?,
                Some(probe) = self.connection.probes.recv() => {
                    self.probe = Some(probe);
                    self.send(Out::Probe(v1::Probe {})).await?;
                }
                Some(Some(current)) = notices.next() => self.send_notices(current).await?,
                Ok(()) = lost_blobs.changed() => {
                    let request = lost_blobs.borrow_and_update().clone();
                    Box::pin(self.request_blobs(request)).await?;
                }
                Some(replicas) = self.connection.recalls.recv() => self.recall(replicas).await?,
                () = self.demand.retry_due() => self.request_leases().await?,
                () = draining.cancelled(), if !is_draining => {
                    is_draining = true;
                    self.set_demand(0).await?;
                    self.send(Out::Drain(v1::Drain {})).await?;
                }
                () = sleep(DRAIN_IDLE), if is_draining && is_idle => return Ok(()),
            }
        }
        // The worker has closed its half of the stream, but may still await replies.
        while let Some((purpose, result)) = self.in_flight.next().await {
            Box::pin(self.handle_reply(purpose, result)).await?;
        }
        Ok(())
    }

    /// Fails if the host has lost its access. It is first told which reports were stored, and to
    /// stop its other units.
    async fn check_access(&mut self) -> Result<(), Status> {
        let Err(error) = self.access.check().await else { return Ok(()) };
        if matches!(error, AccessError::Denied(_)) {
            while let Some((purpose, result)) = self.in_flight.next().await {
                if matches!(purpose, Purpose::Report(_)) {
                    self.handle_reply(purpose, result).await?;
                }
            }
            let replicas = self.sent.replicas();
            if !replicas.is_empty() {
                self.abort(replicas).await?;
            }
        }
        Err(error.into())
    }

    async fn handle_message(&mut self, message: v1::WorkerMessage) -> Result<(), Status> {
        if self.probe.take().is_some_and(|probe| probe.send(()).is_err()) {
            tracing::debug!(host = %self.host, "a host responded too late to a connection check");
        }
        let batch_max = self.shared.config.limits.batch_max as usize;
        match message.message {
            Some(In::Want(want)) => {
                self.availability = convert::outlook(want.outlook).map_err(status::wire)?;
                self.set_data_limited(want.is_data_limited);
                if let Some(slots) = want.slots {
                    self.set_slots(slots, want.cores).await?;
                }
                self.set_demand(want.leases).await
            }
            Some(In::Renew(renew)) => {
                check_length("renew.renewals", renew.renewals.len(), batch_max)?;
                let renewals = convert::renewals(renew).map_err(status::wire)?;
                let caller = self.access.grant().caller();
                let renewals =
                    reports::drop_missing_checkpoints(&self.shared, caller, renewals).await?;
                self.renew(renewals).await
            }
            Some(In::Reports(wire)) => {
                check_length("reports.reports", wire.reports.len(), batch_max)?;
                let Validated { batch, reports, checkpoints } =
                    reports::validate(&self.shared, self.access.grant().caller(), self.key, wire)
                        .await?;
                self.renew(checkpoints).await?;
                if reports.is_empty() {
                    // The acknowledgement still keeps its position among the replies.
                    self.in_flight
                        .push_back(Box::pin(async { (Purpose::Report(batch), Ok(None)) }));
                    return Ok(());
                }
                let command = Command::Report(Report { host: self.host, reports });
                self.submit(command, Purpose::Report(batch)).await
            }
            Some(In::Claim(claim)) => {
                let command = claims::command(self, &claim)?;
                self.submit(command, Purpose::Claim(claim)).await
            }
            Some(In::Status(status)) => {
                self.store_status(status).await;
                Ok(())
            }
            Some(In::Hello(_)) => Err(Status::failed_precondition("hello: was sent twice")),
            None => Err(Status::invalid_argument("the worker sent an empty or unknown message")),
        }
    }

    async fn handle_reply(
        &mut self,
        purpose: Purpose,
        result: CommandResult,
    ) -> Result<(), Status> {
        let is_request = matches!(purpose, Purpose::Work { .. } | Purpose::Assignment);
        if is_request && matches!(result, Err(EngineError::InDoubt)) {
            if matches!(purpose, Purpose::Work { .. }) {
                self.demand.finish_request(&self.connection, 0);
            }
            self.sent.record_lost_reply();
            return Ok(());
        }
        match (purpose, result?) {
            // A refused claim does not end the stream.
            (Purpose::Claim(claim), Some(reply)) => {
                claims::send(self, claim.job, claims::outcome(reply, &claim)?).await
            }
            (_, Some(Reply::Refused(refusal))) => Err(status::refused(&refusal)),
            (Purpose::Work { epoch }, Some(Reply::Leased(leased))) => {
                let granted = u32::try_from(leased.leases.len()).unwrap_or(u32::MAX);
                let miss = UnmetRequest::new(epoch, &leased);
                let is_queue_full = leased.is_queue_full();
                self.demand.finish_request(&self.connection, granted);
                self.send_idle_reason(leased.idle).await?;
                leases::send(self, leased).await?;
                // A fully served host does not queue: the engine notifies it when it may get more.
                let retries_now = self.demand.is_outdated()
                    || (!is_queue_full
                        && (granted > 0 || self.demand.wait(&self.connection, miss)));
                if retries_now { self.request_leases().await } else { Ok(()) }
            }
            (Purpose::Assignment, Some(Reply::Leased(leased))) => {
                let is_granted = !leased.leases.is_empty();
                leases::send(self, leased).await?;
                // The host may have more than one assignment.
                if is_granted { self.request_leases().await } else { Ok(()) }
            }
            (Purpose::Renew(renewals), Some(Reply::Renewed(outcomes))) => {
                let (renewed, abort) = convert::renewed(&renewals, outcomes);
                self.send(Out::Renewed(renewed)).await?;
                if abort.replicas.is_empty() { Ok(()) } else { self.send(Out::Abort(abort)).await }
            }
            (Purpose::Report(batch), None) => self.acknowledge(batch, Vec::new()).await,
            (Purpose::Report(batch), Some(Reply::Reported(outcomes))) => {
                self.acknowledge(batch, outcomes).await
            }
            _ => Err(unexpected_reply()),
        }
    }

    async fn on_job_ended(&mut self, job: JobId) -> Result<(), Status> {
        if self.known_jobs.remove(&job) {
            self.send(Out::Ended(v1::JobEnded { job: job.0 })).await?;
        }
        if self.owner.has_reason() { self.request_leases().await } else { Ok(()) }
    }

    async fn acknowledge(&mut self, batch: Batch, outcomes: Vec<Reported>) -> Result<(), Status> {
        self.sent.remove(&batch.submitted);
        let credit_micro = self.credit.micro(&self.shared, self.host).await?;
        self.send(batch.acknowledgement(outcomes, credit_micro)).await
    }

    async fn abort(&mut self, replicas: Vec<ReplicaId>) -> Result<(), Status> {
        self.sent.remove(&replicas);
        let replicas = replicas.into_iter().map(Into::into).collect();
        self.send(Out::Abort(v1::Abort { replicas })).await
    }

    async fn recall(&mut self, replicas: Vec<ReplicaId>) -> Result<(), Status> {
        let replicas = replicas.into_iter().map(Into::into).collect();
        self.send(Out::CallBack(v1::CallBack { replicas })).await
    }

    async fn request_blobs(&mut self, request: BlobRequest) -> Result<(), Status> {
        let host = self.host;
        if !request.asks(host) {
            return Ok(());
        }
        // After an error, a later round asks again.
        match self.shared.read(move |store| request.message(host, store)).await {
            Ok(lost) if !lost.digests.is_empty() => self.send(Out::LostBlobs(lost)).await,
            Ok(_) | Err(_) => Ok(()),
        }
    }

    /// Sends the news, and the papers that this host computed for.
    async fn send_notices(&mut self, current: Arc<[Notice]>) -> Result<(), Status> {
        let host = self.host;
        let notices = self.shared.read(move |store| notices_for(host, &current, store)).await?;
        self.send(Out::Notices(v1::Notices { notices })).await
    }
}
