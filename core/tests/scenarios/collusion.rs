//! Distinguishes faulty hosts, which are suspended temporarily, from colluders, which are banned.

use manyhands_core::api::settings::Settings;
use manyhands_core::base::id::HostId;
use manyhands_core::base::time::Span;
use manyhands_core::host::HostState;

use crate::scenarios::grid::{Grid, quorum_of, unmetered_settings};

fn is_banned(grid: &Grid, host: HostId) -> bool {
    matches!(grid.host_row(host).state, HostState::Suspended { until: None, .. })
}

/// Suspends a host for a wrong result. After `delay`, a second host reports `text` for the same
/// unit. Independent faults do not agree, so an identical wrong result proves collusion.
fn two_wrong_results(delay: Span, text: &str) -> (Grid, [HostId; 2]) {
    let mut grid = Grid::with(Settings { invalid_max: 1, ..unmetered_settings() });
    let [first, second, a, b, c, d] = std::array::from_fn(|_| grid.host());
    let job = grid.job(1, quorum_of(2));
    grid.compute(first, "lie");
    grid.compute(a, "truth");
    grid.compute(b, "truth");
    assert_eq!(grid.assimilate(), [job.unit(0)]);
    assert!(!grid.host_row(first).is_active() && !is_banned(&grid, first));
    grid.wait(delay);
    // An honest host has a fault in another job, which reopens the unit that it voted on.
    grid.job(1, quorum_of(2));
    grid.compute(a, "fault");
    grid.compute(c, "truth");
    grid.compute(d, "truth");
    assert_eq!(grid.assimilate().len(), 1);
    grid.wait(Span(0));
    grid.compute(second, text);
    grid.compute(c, "truth");
    assert_eq!(grid.assimilate(), [job.unit(0)]);
    (grid, [first, second])
}

#[test]
fn repeated_wrong_result_bans_both_hosts() {
    // During the first host's suspension, and after it.
    for delay in [Span(0), Span::hours(25)] {
        let (grid, [first, second]) = two_wrong_results(delay, "lie");
        assert!(is_banned(&grid, first) && is_banned(&grid, second), "{delay}");
        assert_eq!(grid.host_row(first).epoch(), 2);
        assert_eq!(grid.host_row(second).epoch(), 1);
    }
}

#[test]
fn different_wrong_results_ban_neither_host() {
    let (grid, [first, second]) = two_wrong_results(Span(0), "another lie");
    assert!(!is_banned(&grid, first) && !is_banned(&grid, second));
    assert_eq!(grid.host_row(first).epoch(), 1);
    assert_eq!(grid.host_row(second).epoch(), 1);
}
