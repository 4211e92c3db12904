//! Probation: a host's results are accepted without a second vote only after enough of them were
//! compared. The numbers apply to [`confident_mersenne`](crate::examples::confident_mersenne).

use serde_json::Value;

use crate::grid::Grid;

/// More than enough jobs to end probation. One job may not suffice, because the first few hosts to
/// compile its program may compute all of it.
pub(crate) const PROBATION_JOBS_MAX: usize = 10;

/// The number of compared results that ends a host's probation.
const PROBATION: u64 = 10;

/// Until this many hosts are past probation, every result needs a vote.
const PROVEN_HOSTS_MIN: usize = 8;

/// Whether `host` and enough other hosts are past probation for single results to be accepted.
pub(crate) fn is_past_probation(grid: &Grid, host: &str) -> bool {
    let hosts = grid.hosts();
    let proven = hosts.as_array().unwrap().iter();
    let proven = proven.filter(|host| host["compared"].as_u64().unwrap() >= PROBATION);
    let names: Vec<&Value> = proven.map(|host| &host["nickname"]).collect();
    names.len() >= PROVEN_HOSTS_MIN && names.iter().any(|name| **name == host)
}
