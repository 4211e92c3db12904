//! The engine's lowest layer: a command's row cache, context and effects, and shared input checks.

pub(super) mod admission;
pub(super) mod audit_deadlines;
pub(super) mod check;
pub(super) mod context;
pub(super) mod effects;
pub(super) mod grant;
pub(super) mod log;
pub(super) mod outcome;
pub(super) mod owner;
pub(super) mod rows;
