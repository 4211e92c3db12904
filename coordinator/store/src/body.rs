//! Row bodies: the fields of a row that no query filters on, encoded as protobuf.
//!
//! These messages are separate from the wire format. Field numbers are never reused, so that a
//! newer release can read an older body.

mod account;
mod bisection;
mod dispute;
mod host;
mod job;
mod membership;
mod raised_limits;
mod replica;
mod restrictions;
mod reuse;
mod statement;
mod unit;
mod workflow;

pub(super) use account::{AccountBody, InviteBody, account, invite, invited_volunteer, volunteer};
pub(super) use dispute::{DisputeBody, dispute};
pub(super) use host::{HostBody, host};
pub(super) use job::{
    JOB_DELETING, JOB_OPEN, JOB_SETTLING, JOB_SWEEPING, JobBody, job, job_state_column,
    manifest_column,
};
pub(super) use statement::{EvidenceBody, evidence};
pub(super) use unit::{UnitBody, started_count, unit, unit_state_column, unit_status};
pub(super) use workflow::{LinksBody, UpdateBody, links, update};
