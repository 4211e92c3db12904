//! A job's page, its actions, its results and its downloads.

mod access;
pub(crate) mod actions;
pub(crate) mod archive;
mod graph;
mod inspection;
mod overview;
pub(crate) mod page;
pub(crate) mod results;
mod units;
