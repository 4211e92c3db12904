//! Runs a complete worker, with real slot processes, against a scripted coordinator that either
//! follows or violates the protocol.

mod coordinator;
mod governed;
mod harness;
mod hostile;
mod recovery;
mod replay;
mod self_assigned;
mod stale;
mod work;
