//! What is heard of the coordinator: that it is there, or gone, and whom each of its messages is for.

use std::time::Duration;

use bytes::Bytes;
use manyhands_core::base::id::{JobId, ReplicaId};
use manyhands_core::base::limits::{BATCH_MAX, INLINE_BYTES_MAX};
use manyhands_core::worker::selfchosen::is_unnumbered;
use manyhands_proto::v1;
use manyhands_proto::v1::coordinator_message::Message as Said;
use tokio::time::{Interval, MissedTickBehavior, interval};

use super::Turn;
use crate::WorkerError;
use crate::link::{Attached, LinkEvent, SessionError};
use crate::spool::{Change, Enrolment};

/// Heartbeats are at least so far apart.
const HEARTBEAT_MS_MIN: u64 = 1_000;

/// Heartbeats until a coordinator says otherwise.
pub(super) const HEARTBEAT_MS: u64 = 30_000;

impl Turn<'_> {
    pub(super) async fn on_link(&mut self, event: LinkEvent) -> Result<(), WorkerError> {
        match event {
            LinkEvent::Enrolled(host) => self.on_enrolled(host).await,
            LinkEvent::Hello(answer) => {
                // Whoever asked may have given up.
                drop(answer.send(self.hello()));
                Ok(())
            }
            LinkEvent::Attached(attached) => {
                self.on_attached(attached);
                Ok(())
            }
            LinkEvent::Message(message) => self.on_message(message).await,
            LinkEvent::Detached(SessionError::Copied) => Err(WorkerError::Copied(self.at.0)),
            LinkEvent::Detached(reason) => {
                if self.project.coordinator.take().is_some() {
                    self.project.chosen.detached();
                }
                self.project.wished = 0;
                self.project.refused = reason.pushback().map(|_| reason.to_string());
                self.project.away =
                    Some(reason.to_string()).filter(|_| self.project.refused.is_none());
                // Others go on, and whoever looks is told.
                if self.is_alone && !self.project.enrolled && reason.needs_a_person() {
                    return Err(WorkerError::Refused(Box::new(reason)));
                }
                Ok(())
            }
        }
    }

    async fn on_enrolled(&mut self, host: u64) -> Result<(), WorkerError> {
        tracing::info!(host, "enrolled");
        self.project.enrolled = true;
        let coordinator = crate::coordinator_name(&self.project.invite);
        self.append(Change::Enrolled(Enrolment { coordinator, host })).await?;
        Ok(())
    }

    fn hello(&mut self) -> v1::Hello {
        let numbered = self.project.board.leases().filter(|(replica, _)| !is_unnumbered(*replica));
        let held = numbered.map(|(replica, _)| replica.into()).collect();
        let claims = self.claims();
        let process = Bytes::copy_from_slice(&self.machine.process);
        v1::Hello { capabilities: Some(self.project.capabilities.clone()), held, claims, process }
    }

    fn on_attached(&mut self, attached: Attached) {
        let welcome = &attached.welcome;
        tracing::info!(host = welcome.host, "attached to the coordinator");
        self.project.heartbeat = heartbeat(welcome.heartbeat_ms);
        self.project.terms.inline_bytes_max = welcome.inline_bytes_max.min(INLINE_BYTES_MAX as u64);
        let batch_max = usize::try_from(welcome.batch_max).unwrap_or(BATCH_MAX);
        self.project.batch_max = batch_max.clamp(1, BATCH_MAX);
        self.project.outbox.attached(self.project.batch_max);
        self.project.board.forget_unused_jobs();
        (self.project.wished, self.project.told_slots) = (0, None);
        self.project.fetching.pause.end();
        self.project.upload_pause.end();
        self.project.coordinator = Some(attached);
        self.project.chosen.attached();
        self.machine.pilot.meets();
        (self.project.refused, self.project.away) = (None, None);
        self.renew();
        self.save_checkpoints();
    }

    async fn on_message(&mut self, message: Said) -> Result<(), WorkerError> {
        match message {
            Said::Leases(leases) => self.on_leases(leases).await,
            Said::Claimed(claimed) => self.on_claimed(claimed).await,
            Said::Acknowledged(acknowledged) => self.on_acknowledged(acknowledged).await,
            Said::Renewed(renewed) => {
                self.on_renewed(renewed);
                Ok(())
            }
            Said::Abort(abort) => {
                for replica in abort.replicas {
                    let Ok(replica) = ReplicaId::try_from(replica) else { continue };
                    self.drop_lease(replica).await?;
                }
                Ok(())
            }
            Said::CallBack(called) => {
                self.on_call_back(called);
                Ok(())
            }
            Said::Notices(notices) => {
                self.project.site.hear(&notices);
                Ok(())
            }
            Said::LostBlobs(lost) => {
                self.on_lost_blobs(lost);
                Ok(())
            }
            Said::Probe(v1::Probe {}) => {
                // What it wishes is said anew.
                self.project.told_slots = None;
                Ok(())
            }
            Said::Ended(v1::JobEnded { job }) => {
                self.on_job_ended(JobId(job));
                Ok(())
            }
            // It will close the stream; reports go on until then, and the link comes back later.
            Said::Drain(v1::Drain {}) => {
                tracing::info!("the coordinator is about to stop");
                Ok(())
            }
            // Only the first message is one.
            Said::Welcome(_) => Ok(()),
        }
    }
}

/// A clock that beats every `ms` from now on.
pub(super) fn heartbeat(ms: u64) -> Interval {
    let mut beats = interval(Duration::from_millis(ms.max(HEARTBEAT_MS_MIN)));
    beats.set_missed_tick_behavior(MissedTickBehavior::Delay);
    beats.reset();
    beats
}
