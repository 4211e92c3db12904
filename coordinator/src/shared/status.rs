//! Converts refusals and errors to gRPC statuses.

use manyhands_core::api::refusal::Refusal;
use manyhands_core::base::time::Span;
use manyhands_core::internal::access::Denial;
use manyhands_core::internal::{
    AccountError, CommitmentMismatch, HostNotTrusted, QuotaExceeded, RequirementNotMet,
    SelfAssignmentDisabled, StateMismatch,
};
use manyhands_core::query::Answer;
use manyhands_proto::convert::WireError;
use manyhands_proto::pushback::with_pushback;
use manyhands_swarm::FetchError;
use manyhands_swarm::internal::BlobRemoved;
use tonic::{Code, Status};

use super::origin::OriginError;
use crate::auth::AccessError;
use crate::storage::blobs::BlobError;

pub(crate) fn refused(refusal: &Refusal) -> Status {
    let status = Status::new(code(refusal), refusal.to_string());
    match refusal {
        Refusal::HostSuspended { rest, .. } => {
            with_pushback(status, rest.unwrap_or(BLOCKED_RETRY_DELAY))
        }
        Refusal::HostForgotten(_) | Refusal::HostRevoked { .. } | Refusal::AccountBanned { .. } => {
            with_pushback(status, BLOCKED_RETRY_DELAY)
        }
        Refusal::Account(AccountError::AwaitsApproval(_) | AccountError::Removed { .. }) => {
            with_pushback(status, APPROVAL_RETRY_DELAY)
        }
        _ => status,
    }
}

/// The retry delay for a host that is permanently suspended, revoked or erased. It is long to avoid
/// useless load, and finite because the host may be pardoned.
const BLOCKED_RETRY_DELAY: Span = Span::hours(24);

/// The retry delay for a host that a person may admit at any moment.
const APPROVAL_RETRY_DELAY: Span = Span::seconds(20);

fn code(refusal: &Refusal) -> Code {
    match refusal {
        Refusal::UnknownHost(_)
        | Refusal::NotSuspended(_)
        | Refusal::NotEnded(_)
        | Refusal::Ended(_)
        | Refusal::StillCopying { .. }
        | Refusal::NotAudited(_)
        | Refusal::DependentReuse
        | Refusal::Needed { .. } // another job depends on this one
        | Refusal::SourceUnits { .. }
        | Refusal::InviteExpired
        | Refusal::InviteUsedUp
        | Refusal::Link(_)
        | Refusal::Account(_)
        | Refusal::Restriction(_)
        | Refusal::LeaseExpired(_)
        | Refusal::TooFewVolunteers { .. }
        | Refusal::OtherManifest { .. } // signed for a different manifest
        | SelfAssignmentDisabled(_)
        | HostNotTrusted { .. }
        | RequirementNotMet { .. }
        | Refusal::NoReplay(_)
        | StateMismatch(_)
        | Refusal::NoCheckpoints { .. } => Code::FailedPrecondition,
        Refusal::UnknownJob(_)
        | Refusal::Deleted(_)
        | Refusal::UnknownSource(_)
        | Refusal::UnknownUnit { .. }
        | Refusal::UnknownLease(_)
        | Refusal::NeverEnrolled(_)
        | Refusal::UnknownScientist(_) => Code::NotFound,
        Refusal::ReportedDifferently(_) | CommitmentMismatch(_) => Code::AlreadyExists,
        Refusal::WrongHost { .. }
        | Refusal::HostSuspended { .. }
        | Refusal::HostForgotten(_)
        | Refusal::HostRevoked { .. }
        | Refusal::AccountBanned { .. }
        | Refusal::InviteNeeded
        | Refusal::UnknownInvite
        | Refusal::InviteForOther(_) // the invite is for a different role
        | Refusal::NotAdmitted(_)
        | Refusal::NotSubmitter(_) => Code::PermissionDenied,
        Refusal::BatchSize { .. }
        | Refusal::Text { .. }
        | Refusal::OutOfBounds { .. }
        | Refusal::Output { .. }
        | Refusal::OutputTwice { .. } => Code::InvalidArgument,
        Refusal::TooManyJobs { .. } | QuotaExceeded(_) => Code::ResourceExhausted,
    }
}

#[expect(clippy::needless_pass_by_value, reason = "passed to `map_err`")]
pub(crate) fn denied(denial: Denial) -> Status {
    let code = match &denial {
        Denial::Refused(refusal) => return refused(refusal),
        Denial::NotEnrolled => Code::FailedPrecondition,
        // Clients take this code to mean that the coordinator is older than they are.
        Denial::NoRule => Code::Unimplemented,
        Denial::NotMember | Denial::NeedsRole(_) | Denial::Forbidden(_) => Code::PermissionDenied,
    };
    Status::new(code, denial.to_string())
}

impl From<AccessError> for Status {
    fn from(error: AccessError) -> Self {
        match error {
            AccessError::Denied(denial) => denied(denial),
            AccessError::Changed => Self::unavailable(error.to_string()),
            AccessError::Engine(error) => error.into(),
        }
    }
}

/// A malformed request.
#[expect(clippy::needless_pass_by_value, reason = "passed to `map_err`")]
pub(crate) fn wire(error: WireError) -> Status {
    Status::invalid_argument(error.to_string())
}

/// Converts a refused query to an error, and passes other results through.
pub(crate) fn answer(answer: Answer) -> Result<Answer, Status> {
    match answer {
        Answer::Refused(refusal) => Err(refused(&refusal)),
        answer => Ok(answer),
    }
}

#[expect(clippy::needless_pass_by_value, reason = "passed to `map_err`")]
pub(crate) fn blob(error: BlobError) -> Status {
    let code = match &error {
        BlobError::Mismatch { .. } | BlobError::Size { .. } | BlobError::TooLarge { .. } => {
            Code::InvalidArgument
        }
        BlobError::CannotResume => Code::Aborted,
        BlobError::NotHeld(_) => Code::NotFound,
        BlobError::Range { .. } => Code::OutOfRange,
        BlobError::Full | BlobError::Reserve | BlobError::NotOwner(_) => Code::Unavailable,
        // The cause would reveal the server's address, so it is only logged.
        BlobError::Bucket(_) => return Status::unavailable("the grid's bucket is unavailable"),
        BlobError::Pieces(_) | BlobError::Damaged(_) => Code::DataLoss,
        BlobError::Io(source) | BlobError::Unreadable(_, source) => {
            tracing::error!(%source, "cannot read or write a stored file");
            Code::Unavailable
        }
    };
    Status::new(code, error.to_string())
}

pub(crate) fn origin(error: OriginError) -> Status {
    let code = match error {
        OriginError::Blob(error) => return blob(error),
        OriginError::Small(_) => Code::InvalidArgument, // too small to share peer-to-peer
        OriginError::Swarm(FetchError::TooMany) => Code::ResourceExhausted,
        // The blob was added twice, it was removed, or the random number generator failed.
        OriginError::Swarm(FetchError::Twice(_) | BlobRemoved(_) | FetchError::Chance(_))
        | OriginError::Stopped => Code::Unavailable,
    };
    Status::new(code, error.to_string())
}

/// The error for a reply whose variant does not match its command or query, which is a bug.
pub(crate) fn unexpected_reply() -> Status {
    tracing::error!("a request got the wrong type of reply; this is a bug in Manyhands");
    Status::internal("internal error in the coordinator: please report this bug")
}
