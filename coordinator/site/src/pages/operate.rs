//! The administrators' pages. Every role sees all pages, but only its permitted actions.

mod frame;
pub(crate) mod health;
pub(crate) mod history;
pub(crate) mod hosts;
pub(crate) mod invites;
pub(crate) mod scientists;
mod setup;
