//! Keeps `N > 0 .AND. MOD(I, N) == 0` and `MERGE(I / N, 0, N /= 0)` from dividing by zero.
//!
//! gfortran skips the operand that is not needed, and programs rely on that. Flang evaluates both.

use std::collections::{BTreeMap, BTreeSet};

use super::module::{Function, definition};
use crate::llvm::values;

/// The number of instructions around a division that are searched for its guard.
const WINDOW: usize = 50;

pub(super) fn protect_divisions(function: &mut Function) {
    let protected = |(at, line): (usize, &String)| {
        let (result, operation) = definition(line);
        let words: Vec<&str> = operation.splitn(5, ' ').collect();
        let ["sdiv" | "srem", ty, dividend, divisor, ..] = words[..] else { return None };
        let divisor = values(divisor).next()?;
        let window = function.body.iter().skip(at.saturating_sub(WINDOW)).take(2 * WINDOW);
        let lines = vec![
            format!("{result}.zero = icmp eq {ty} {divisor}, 0"),
            format!("{result}.divisor = select i1 {result}.zero, {ty} 1, {ty} {divisor}"),
            format!("{result} = {} {ty} {dividend} {result}.divisor", words[0]),
        ];
        is_guarded(window, result, divisor).then_some((at, lines))
    };
    let mut edits: BTreeMap<_, _> =
        function.body.iter().enumerate().filter_map(protected).collect();
    function.replace(|at, _| edits.remove(&at));
}

/// Whether a condition on the divisor alone decides if the quotient matters.
fn is_guarded<'a>(lines: impl Iterator<Item = &'a String>, quotient: &str, divisor: &str) -> bool {
    let (mut of_quotient, mut of_divisor) = (BTreeSet::from([quotient]), BTreeSet::from([divisor]));
    for (result, operation) in lines.map(|it| definition(it)).filter(|it| it.0 != quotient) {
        if values(operation).any(|it| of_quotient.contains(it)) {
            let is_choice =
                ["select i1", "and i1", "or i1"].iter().any(|it| operation.starts_with(it));
            if is_choice && values(operation).next().is_some_and(|it| of_divisor.contains(it)) {
                return true;
            }
            of_quotient.insert(result);
        } else if values(operation).any(|it| of_divisor.contains(it)) {
            of_divisor.insert(result);
        }
    }
    false
}
