//! The messages of a worker's stream, as domain values.

use crate::api::command::{Outcome, Renewal};
use crate::api::reply::LeaseGrant;
use crate::base::digest::Digest;
use crate::base::id::{JobId, ReplicaId, UnitId};
use crate::base::limits::MESSAGE_BYTES_MAX;
use crate::base::time::Span;
use crate::host::availability::AvailabilityForecast;
use crate::job::private::InputKey;
use crate::unit::logs::Logs;
use crate::unit::replica::Output;
use crate::worker::self_assign::Salt;

/// The first message of a stream.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hello {
    /// Every lease that the worker holds, including those whose report is unacknowledged.
    pub held: Vec<ReplicaId>,
    /// The units that the worker self-assigned during an outage.
    pub claims: Vec<Claim>,
}

/// The coordinator's response to [`Hello`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Welcome {
    /// The interval between renewals.
    pub heartbeat: Span,
    /// Maximum items per message.
    pub batch_max: usize,
    /// Whether the coordinator supports [`Outcome::Returned`].
    pub takes_back: bool,
}

/// A message from the coordinator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Inbound {
    /// New leases.
    Leases {
        /// The leases' jobs, unless they were already sent on this stream.
        jobs: Vec<JobDescription>,
        /// The leases.
        leases: Vec<Grant>,
    },
    /// The response to a [`Claim`].
    Claimed {
        /// Leases for the units that the coordinator accepts.
        leases: Vec<LeaseGrant>,
        /// The units whose claim was rejected.
        taken: Vec<UnitId>,
    },
    /// The coordinator has stored or refused each report of a batch.
    Acknowledged {
        /// The batch's number.
        batch: u64,
        /// The refused reports.
        refused: Vec<ReplicaId>,
    },
    /// These leases are still valid.
    Renewed(Vec<ReplicaId>),
    /// These leases have ended.
    Abort(Vec<ReplicaId>),
    /// Return these leases, unless they have started.
    CallBack(Vec<ReplicaId>),
    /// A job has no more units.
    JobEnded(JobId),
    /// Upload these blobs, if they are cached.
    LostBlobs(Vec<Digest>),
    /// Send any message, to show that this process is alive.
    Probe,
}

/// A message to the coordinator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outbound {
    /// Replaces the open request for leases.
    Want(Want),
    /// Renews leases.
    Renew(Vec<Renewal>),
    /// Ends leases. The driver signs the batch.
    Reports {
        /// The batch number, which the acknowledgement echoes.
        batch: u64,
        /// The reports.
        reports: Vec<Report>,
    },
    /// Requests leases for self-assigned units that have already been computed.
    Claim(Claim),
}

/// A request for leases, which stays open until it is granted or replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Want {
    /// The number of leases.
    pub leases: u32,
    /// The machine's expected availability.
    pub outlook: AvailabilityForecast,
    /// The slots that may compute for this project, if that is known yet.
    pub slots: Option<u32>,
}

/// Self-assigned units of one job.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Claim {
    /// The job.
    pub job: JobId,
    /// Each unit's index and the commitment to its result.
    pub units: Vec<(u32, Digest)>,
}

/// The information needed to download and verify a job's manifest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JobDescription {
    /// The job's number. A restore from a backup may reuse it for another job.
    pub id: JobId,
    /// The digest of the job's manifest.
    pub manifest: Digest,
    /// The manifest's size; 0 if the coordinator has lost it.
    pub manifest_bytes: u64,
    /// The submitter's key, unverified.
    pub submitter: Vec<u8>,
    /// The submitter's signature of the digest, unverified.
    pub signature: Vec<u8>,
    /// The submitter's name, for display.
    pub submitter_name: String,
    /// Whether its files must not reach peers, and its units need a lease.
    pub is_confidential: bool,
}

/// A lease as a worker receives it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Grant {
    /// The replica, its deadlines and its checkpoint.
    pub lease: LeaseGrant,
    /// The keys of the unit's private inputs, in their order.
    pub keys: Vec<InputKey>,
    /// The inputs from the unit's predecessors, if they came with the lease. Unverified.
    pub inputs: Option<Vec<Output>>,
}

/// The outcome of a lease, as reported to the coordinator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    /// The lease.
    pub replica: ReplicaId,
    /// How the replica ended.
    pub outcome: Outcome,
    /// The digest of the manifest and dependent inputs that the result belongs to; see
    /// [`question`](crate::job::manifest::dependency::question).
    pub manifest: Option<Digest>,
    /// The salt of the commitment to a self-assigned unit's result.
    pub salt: Option<Box<Salt>>,
    /// What the program printed.
    pub logs: Option<Box<Logs>>,
}

impl Report {
    /// Creates a report without a manifest digest, salt or logs.
    #[must_use]
    pub fn new(replica: ReplicaId, outcome: Outcome) -> Self {
        Self { replica, outcome, manifest: None, salt: None, logs: None }
    }

    /// Creates a report that this machine could not compute the replica.
    #[must_use]
    pub fn host_error(replica: ReplicaId, message: &str) -> Self {
        Self::new(replica, Outcome::HostError { message: message_tail(message) })
    }

    /// The digests of the blobs that the coordinator must have before it accepts the report.
    #[must_use]
    pub fn blobs(&self) -> Vec<Digest> {
        match &self.outcome {
            Outcome::Success { outputs, .. } => {
                outputs.iter().filter(|it| it.inline.is_none()).map(|it| it.digest).collect()
            }
            Outcome::Replayed { state, .. } => state.iter().map(|it| it.digest).collect(),
            Outcome::AppError { .. }
            | Outcome::HostError { .. }
            | Outcome::Aborted
            | Outcome::Returned => Vec::new(),
        }
    }

    /// An upper bound on the report's encoded size.
    #[must_use]
    pub fn size_bytes(&self) -> usize {
        const REPORT_OVERHEAD_BYTES: usize = 320;
        const OUTPUT_OVERHEAD_BYTES: usize = 64;
        let content = match &self.outcome {
            Outcome::Success { outputs, .. } => outputs
                .iter()
                .map(|it| it.name.len() + it.inline.as_ref().map_or(0, Vec::len))
                .map(|bytes| bytes + OUTPUT_OVERHEAD_BYTES)
                .sum(),
            Outcome::AppError { message, .. } | Outcome::HostError { message } => message.len(),
            Outcome::Aborted | Outcome::Returned | Outcome::Replayed { .. } => 0,
        };
        REPORT_OVERHEAD_BYTES + content + self.logs.as_ref().map_or(0, |it| it.size_bytes() + 16)
    }
}

/// Truncates an error message to fit into a report. It keeps the end, which usually has the cause.
#[must_use]
pub fn message_tail(message: &str) -> String {
    let from = message.ceil_char_boundary(message.len().saturating_sub(MESSAGE_BYTES_MAX));
    message[from..].to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_messages_keep_their_end() {
        let tail = message_tail(&format!("ä{}the end", "x".repeat(MESSAGE_BYTES_MAX - 8)));
        assert!(tail.starts_with('x') && tail.ends_with("the end"), "{tail}");
        assert!(tail.len() <= MESSAGE_BYTES_MAX);
        assert_eq!(message_tail("ä"), "ä");
    }
}
