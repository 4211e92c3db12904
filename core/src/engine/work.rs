//! Scheduling: decides which host computes each unit, and which host audits it.

pub(super) mod balance;
pub(super) mod draw;
pub(super) mod fair_share;
pub(super) mod fallback;
pub(super) mod fresh;
pub(super) mod hold;
pub(super) mod lease_budget;
mod ready;
pub(super) mod released;
pub(super) mod repair;
pub(super) mod role;
pub(super) mod search;
