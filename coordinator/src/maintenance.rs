//! Maintenance of a grid's data: operator commands, and the tasks of a running coordinator.

pub mod backup;
pub(crate) mod health;
pub mod migrate;
pub mod progress;
pub mod reconcile;
pub(crate) mod repair;
pub mod scrub;

pub(crate) mod sweeper;
