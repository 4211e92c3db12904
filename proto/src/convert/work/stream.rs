//! Converts between the `Work.Attach` stream and the messages of the worker's state machine.

use bytes::Bytes;
use manyhands_core::api::command::ReplicaReport;
use manyhands_core::api::reply::Idle;
use manyhands_core::api::reply::LeaseGrant;
use manyhands_core::base::id::JobId;
use manyhands_core::base::limits::BATCH_MAX;
use manyhands_core::base::size::Size;
use manyhands_core::base::time::Span;
use manyhands_core::internal::InboundRecall;
use manyhands_core::job::requirement::Misfit;
use manyhands_core::trust::statement::Statement;
use manyhands_core::worker::protocol::{
    Claim, Grant, Inbound, JobDescription, Outbound, Report, Want, Welcome,
};

use super::{claim_message, input_keys};
use crate::convert::error::WireError;
use crate::convert::field::{digest, digest_bytes, if_set, optional};
use crate::v1::{self, coordinator_message, worker_message};

/// Decodes a coordinator's message, or returns `None` if it is not for the state machine. Invalid
/// items are skipped and passed to `on_invalid`, so that they do not block the valid ones.
pub fn inbound(
    message: coordinator_message::Message,
    on_invalid: &mut dyn FnMut(WireError),
) -> Option<Inbound> {
    use coordinator_message::Message;
    Some(match message {
        Message::Leases(v1::Leases { leases, jobs }) => Inbound::Leases {
            jobs: keep_valid(jobs.into_iter().take(BATCH_MAX), on_invalid),
            leases: keep_valid(leases, on_invalid),
        },
        Message::Claimed(v1::Claimed { job, leases, taken }) => Inbound::Claimed {
            leases: keep_valid(leases, on_invalid),
            taken: taken.into_iter().map(|index| JobId(job).unit(index)).collect(),
        },
        Message::Acknowledged(v1::Acknowledged { batch, refused, .. }) => Inbound::Acknowledged {
            batch,
            refused: keep_valid(refused.into_iter().filter_map(|r| r.replica), on_invalid),
        },
        Message::Renewed(v1::Renewed { leases }) => {
            Inbound::Renewed(keep_valid(leases.into_iter().filter_map(|r| r.replica), on_invalid))
        }
        Message::Abort(v1::Abort { replicas }) => Inbound::Abort(keep_valid(replicas, on_invalid)),
        // A recall: the worker should return these leases unless they have started.
        Message::CallBack(v1::CallBack { replicas }) => {
            InboundRecall(keep_valid(replicas.into_iter().take(BATCH_MAX), on_invalid))
        }
        Message::Ended(v1::JobEnded { job }) => Inbound::JobEnded(JobId(job)),
        Message::LostBlobs(v1::LostBlobs { digests }) => {
            let decode = |bytes: &Bytes| digest("digests", bytes).map_err(&mut *on_invalid).ok();
            Inbound::LostBlobs(digests.iter().take(BATCH_MAX).filter_map(decode).collect())
        }
        Message::Probe(v1::Probe {}) => Inbound::Probe,
        Message::Welcome(_)
        | Message::Drain(_)
        | Message::Notices(_)
        | Message::NoWork(_)
        | Message::Command(_) => return None,
    })
}

fn keep_valid<W, T: TryFrom<W, Error = WireError>>(
    items: impl IntoIterator<Item = W>,
    on_invalid: &mut dyn FnMut(WireError),
) -> Vec<T> {
    items.into_iter().filter_map(|item| T::try_from(item).map_err(&mut *on_invalid).ok()).collect()
}

impl From<Outbound> for worker_message::Message {
    /// The caller must [`sign`](crate::statement::sign) a batch of reports.
    fn from(message: Outbound) -> Self {
        match message {
            Outbound::Want(Want { leases, outlook, slots }) => {
                let outlook = Some(outlook.into());
                Self::Want(v1::Want { leases, outlook, slots, ..Default::default() })
            }
            Outbound::Renew(renewals) => {
                Self::Renew(v1::Renew { renewals: renewals.into_iter().map(Into::into).collect() })
            }
            Outbound::Reports { batch, reports } => {
                let reports = reports.into_iter().map(Into::into).collect();
                Self::Reports(v1::Reports { batch, reports, ..Default::default() })
            }
            Outbound::Claim(claim) => Self::Claim(claim.into()),
        }
    }
}

impl From<Idle> for v1::NoWork {
    fn from(idle: Idle) -> Self {
        let reason = match idle {
            Idle::NothingFits(Misfit::Memory { needed_bytes, offered_bytes }) => {
                let needed = Size(needed_bytes);
                let offered = Size(offered_bytes);
                let reason = format!("a job needs {needed} of memory, and you offer {offered}");
                return Self { reason, needed_bytes, offered_bytes };
            }
            Idle::NothingFits(misfit) => format!("no job can run here, because {misfit}"),
            Idle::NoJobs | Idle::NothingLeft | Idle::SEARCH_INCOMPLETE | Idle::QUEUE_FULL => {
                String::new()
            }
            other => other.to_string(),
        };
        Self { reason, ..Self::default() }
    }
}

impl From<Claim> for v1::Claim {
    fn from(claim: Claim) -> Self {
        claim_message(claim.job, &claim.units)
    }
}

impl From<&v1::Welcome> for Welcome {
    fn from(wire: &v1::Welcome) -> Self {
        let batch_max = usize::try_from(wire.batch_max).unwrap_or(BATCH_MAX);
        Self { heartbeat: Span(wire.heartbeat_ms), batch_max, takes_back: wire.takes_back }
    }
}

impl From<JobDescription> for v1::LeasedJob {
    fn from(job: JobDescription) -> Self {
        Self {
            job: job.id.0,
            manifest: digest_bytes(&job.manifest),
            manifest_bytes: job.manifest_bytes,
            submitter: job.submitter.into(),
            signature: job.signature.into(),
            submitter_name: job.submitter_name,
            confidential: job.is_confidential,
        }
    }
}

impl TryFrom<v1::LeasedJob> for JobDescription {
    type Error = WireError;

    fn try_from(wire: v1::LeasedJob) -> Result<Self, WireError> {
        Ok(Self {
            id: JobId(wire.job),
            manifest: digest("manifest", &wire.manifest)?,
            manifest_bytes: wire.manifest_bytes,
            submitter: wire.submitter.into(),
            signature: wire.signature.into(),
            submitter_name: wire.submitter_name,
            is_confidential: wire.confidential,
        })
    }
}

impl From<Grant> for v1::Lease {
    fn from(grant: Grant) -> Self {
        let input_keys = grant.keys.iter().map(|key| key.0.to_vec().into()).collect();
        Self { input_keys, inputs: grant.inputs.map(Into::into), ..grant.lease.into() }
    }
}

impl TryFrom<v1::Lease> for Grant {
    type Error = WireError;

    fn try_from(mut wire: v1::Lease) -> Result<Self, WireError> {
        let inputs = optional("inputs", wire.inputs.take())?;
        Ok(Self { keys: input_keys(&wire)?, inputs, lease: LeaseGrant::try_from(wire)? })
    }
}

impl From<Report> for v1::Report {
    /// A report with a result also gets the statement that the batch's signature covers.
    fn from(report: Report) -> Self {
        let Report { replica, outcome, manifest, salt, logs } = report;
        let result = manifest.zip(outcome.class());
        let mut wire =
            Self::from(ReplicaReport { salt, logs, ..ReplicaReport::unsigned(replica, outcome) });
        if let Some((manifest, class)) = result {
            wire.manifest = digest_bytes(&manifest);
            wire.statement = digest_bytes(&Statement { manifest, replica, class }.digest());
        }
        wire
    }
}

impl TryFrom<v1::Report> for Report {
    type Error = WireError;

    fn try_from(wire: v1::Report) -> Result<Self, WireError> {
        let manifest = if_set(&wire.manifest, |bytes| digest("manifest", bytes))?;
        let ReplicaReport { replica, outcome, salt, logs, .. } = wire.try_into()?;
        Ok(Self { manifest, salt, logs, ..Self::new(replica, outcome) })
    }
}

#[cfg(test)]
mod tests {
    use manyhands_core::api::command::Outcome;
    use manyhands_core::base::digest::Digest;
    use manyhands_core::internal::Logs;
    use manyhands_core::unit::replica::{Output, Usage};
    use prost::Message as _;

    use super::*;
    use crate::statement;

    #[test]
    fn report_round_trips_with_its_statement_within_its_estimated_size() {
        let replica = JobId(u64::MAX).unit(u32::MAX).replica(u16::MAX - 1);
        let max = u64::MAX;
        let usage = Usage {
            cpu_ms: max,
            wall_ms: max,
            memory_bytes_peak: max,
            work: max,
            ignored_seed: true,
            had_enough_memory: true,
            file_bytes_peak: Some(max),
            is_optimised: true,
            steps: max,
        };
        let outputs =
            vec![Output::blob("b", Digest([2; 32]), 9), Output::inline("a", vec![7; 300])];
        let report = Report {
            manifest: Some(Digest([1; 32])),
            salt: Some(Box::new([3; 32])),
            logs: Logs::new(&"e".repeat(5_000), &"o".repeat(5_000)),
            ..Report::new(replica, Outcome::Success { outputs, usage })
        };
        let wire = v1::Report::from(report.clone());
        let mut with_statement = wire.clone();
        statement::attach(&mut with_statement, &Digest([1; 32])).unwrap();
        assert_eq!(wire, with_statement);
        assert!(wire.encoded_len() <= report.size_bytes());
        assert_eq!(Report::try_from(wire), Ok(report));
    }
}
