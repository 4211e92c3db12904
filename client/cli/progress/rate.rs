//! The pace at which a job's units end.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use manyhands_proto::v1;

/// A shorter observation says too little, since results arrive in batches.
const SPAN_MIN: Duration = Duration::from_secs(5);

/// Older observations are dropped, unless the others cover too few units.
const SPAN_MAX: Duration = Duration::from_secs(60);
const UNITS_MIN: u64 = 5;

/// The times at which the number of computed units was seen to change.
#[derive(Debug, Default)]
pub(super) struct Rate(VecDeque<(Instant, u64)>);

impl Rate {
    /// Records that `ended` units have ended, and describes the pace. Until that can be measured,
    /// it is the pace that the coordinator's estimate implies.
    pub(super) fn update(&mut self, job: &v1::Job, ended: u64, now: Instant) -> Option<String> {
        let units = job.units.unwrap_or_default();
        let computed = ended.saturating_sub(job.reused + units.skipped + units.cancelled);
        if self.0.back().is_some_and(|it| it.1 > computed) {
            self.0.clear();
        }
        if self.0.back().is_none_or(|it| it.1 < computed) {
            self.0.push_back((now, computed));
        }
        while self.0.get(1).is_some_and(|it| now - it.0 > SPAN_MAX && computed - it.1 >= UNITS_MIN)
        {
            self.0.pop_front();
        }
        let (since, before) = *self.0.front()?;
        let (count, span) = match (computed - before, now - since) {
            measured @ (UNITS_MIN.., span) if span >= SPAN_MIN => measured,
            _ => (units.total.saturating_sub(ended), Duration::from_millis(job.left_ms?)),
        };
        let is_known = span >= SPAN_MIN && job.waits_for.is_empty();
        is_known.then(|| match count as f64 / span.as_secs_f64() {
            rate @ 1.0.. => format!("{rate:.1}/s"),
            rate if rate * 60.0 >= 1.0 => format!("{:.1}/min", rate * 60.0),
            rate => format!("{:.1}/h", rate * 3_600.0),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn units_that_ended_before_the_watch_or_were_reused_do_not_count() {
        let (mut rate, start) = (Rate::default(), Instant::now());
        let units = Some(v1::UnitCounts { total: 1_000, ..Default::default() });
        let mut update = |seconds, ended, reused, left_ms| {
            let job = v1::Job { units, reused, left_ms, ..Default::default() };
            rate.update(&job, ended, start + Duration::from_secs(seconds))
        };
        assert_eq!(update(0, 700, 0, None), None);
        assert_eq!(update(1, 704, 0, Some(592_000)).unwrap(), "30.0/min");
        assert_eq!(update(10, 820, 100, None).unwrap(), "2.0/s");
    }
}
