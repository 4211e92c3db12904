//! Finds where two outputs agree again after a difference.

use std::collections::VecDeque;

/// The maximum number of consecutive extra lines that realignment can skip.
pub(super) const LOOK_AHEAD: usize = 32;

/// Reads from `lines` until `window` has enough of them for [`gap`].
pub(super) fn fill<T>(window: &mut VecDeque<T>, lines: impl Iterator<Item = T>) {
    window.extend(lines.take(2 * LOOK_AHEAD - window.len()));
}

/// Returns how many lines to skip in each window to reach the nearest matching pair of lines, or
/// the end of both. Ties go to the pair with the longest run of matching lines.
///
/// Dropping `n` lines takes O(`n` * [`LOOK_AHEAD`]) comparisons, even if no pair is found.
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
        // `max_by_key` returns the last maximum, so changed lines are preferred to extra ones.
        let gaps = (0..distance).flat_map(|other| [[distance, other], [other, distance]]);
        let gaps = gaps.chain([[distance; 2]]).filter(|&[i, j]| i <= a.len() && j <= b.len());
        gaps.map(|gap| (run_length(gap), gap)).filter(|it| it.0 > 0).max_by_key(|it| it.0)
    };
    let nearest = (1..=LOOK_AHEAD).find_map(best_at);
    nearest.map_or_else(|| [a.len().min(LOOK_AHEAD), b.len().min(LOOK_AHEAD)], |(_, gap)| gap)
}
