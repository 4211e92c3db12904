//! Idle tracking for a *pilot*: a worker that a cluster's batch scheduler starts, and that exits
//! when it has no work, to free the machine.

use crate::base::time::Span;

/// Measures how long the worker has been without work.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Idleness {
    since: Option<Span>,
}

impl Idleness {
    /// Records whether the worker is idle now, and returns for how long it has been. `uptime` must
    /// be monotonic.
    pub fn look(&mut self, is_idle: bool, uptime: Span) -> Span {
        if !is_idle {
            self.since = None;
            return Span::ZERO;
        }
        uptime.minus(*self.since.get_or_insert(uptime))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn idle_time_resets_on_activity() {
        let mut idleness = Idleness::default();
        let samples = [(true, 7), (true, 9), (false, 10), (true, 12), (true, 20)];
        let idle_times = samples.map(|(is_idle, s)| idleness.look(is_idle, Span::seconds(s)));
        assert_eq!(idle_times, [0, 2, 0, 0, 8].map(Span::seconds));
    }
}
