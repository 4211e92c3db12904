//! A unit's lifecycle: the consequences of a change to one of its replicas.

pub(super) mod advance;
pub(super) mod blame;
pub(super) mod dispute;
pub(super) mod dispute_questions;
pub(super) mod duplicates;
pub(super) mod equivocation;
pub(super) mod late;
pub(super) mod optimised;
pub(super) mod payment;
pub(super) mod reused;
pub(super) mod sampling;
pub(super) mod settle;
