//! What all others stand on: rows, clock and chance, bounds, effects.

pub(super) mod admission;
pub(super) mod audit_deadlines;
pub(super) mod check;
pub(super) mod context;
pub(super) mod effects;
pub(super) mod outcome;
pub(super) mod rows;
