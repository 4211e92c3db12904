//! Finds where two outputs agree again after a difference.

use std::collections::VecDeque;

/// The most extra lines in a row after which two outputs are aligned again.
pub(super) const LOOK_AHEAD: usize = 32;

/// Reads from `lines` until `window` has enough of them for [`gap`].
pub(super) fn fill<T>(window: &mut VecDeque<T>, lines: impl Iterator<Item = T>) {
    window.extend(lines.take(2 * LOOK_AHEAD - window.len()));
}

/// How many lines to drop from two windows whose first lines differ, to reach the nearest pair that
/// agrees or the end of both. Of equally near pairs, the longest agreement wins.
///
/// Dropping `n` lines takes O(`n` * [`LOOK_AHEAD`]) comparisons, also if no pair is found.
pub(super) fn gap<T>(
    a: &VecDeque<T>,
    b: &VecDeque<T>,
    agree: impl Fn(&T, &T) -> bool,
) -> [usize; 2] {
    let run_length = |[i, j]: [usize; 2]| {
        let agrees = |step: &usize| match (a.get(i + step), b.get(j + step)) {
            (Some(x), Some(y)) => agree(x, y),
            (x, y) => x.is_none() && y.is_none(),
        };
        (0..LOOK_AHEAD).take_while(agrees).count()
    };
    let best_at = |distance: usize| {
        // The last of equal maxima wins, so changed lines are preferred to extra ones.
        let gaps = (0..distance).flat_map(|other| [[distance, other], [other, distance]]);
        let gaps = gaps.chain([[distance; 2]]).filter(|&[i, j]| i <= a.len() && j <= b.len());
        gaps.map(|gap| (run_length(gap), gap)).filter(|it| it.0 > 0).max_by_key(|it| it.0)
    };
    let nearest = (1..=LOOK_AHEAD).find_map(best_at);
    nearest.map_or_else(|| [a.len().min(LOOK_AHEAD), b.len().min(LOOK_AHEAD)], |(_, gap)| gap)
}
