//! Verification: audits, probation, disputes, and rechecking the results of caught hosts.

pub(super) mod audit;
pub(super) mod compare;
pub(super) mod judge;
mod linked;
pub(super) mod question;
pub(super) mod reopen;
pub(super) mod ruling;
