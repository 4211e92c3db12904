//! Turns the test in the loops of `MAXVAL`, `MINLOC` and the like into one predictable branch.
//!
//! Flang takes an element if it is beyond the best so far, or if only the best is a NaN. That is
//! three comparisons, on which the next iteration depends. An unordered comparison covers both
//! cases, so only an element that passes it needs the test for a NaN.

use std::collections::BTreeMap;

use super::module::{Function, Module, definition};
use crate::llvm::values;

/// Without the side effect, the optimiser would merge the two tests again.
const HELPER: &str = "\
define internal i1 @_extremum.is_new(i1 %is_candidate, i1 %is_number) {
entry:
  %is_rare = call i1 @llvm.expect.i1(i1 %is_candidate, i1 false)
  br i1 %is_rare, label %candidate, label %other
candidate:
  call void @llvm.sideeffect()
  ret i1 %is_number
other:
  ret i1 false
}";

pub(super) fn use_branches(module: &mut Module) {
    if module.functions.iter_mut().map(replace_tests).sum::<usize>() > 0 {
        module.functions.extend(Module::parse(HELPER).functions);
    }
}

/// Returns the number of tests.
fn replace_tests(function: &mut Function) -> usize {
    let find = |(at, lines)| Some((at + 4, replacement(lines)?));
    let mut edits: BTreeMap<_, _> =
        function.body.array_windows().enumerate().filter_map(find).collect();
    let count = edits.len();
    function.replace(|at, _| edits.remove(&at));
    count
}

/// What replaces the last of these lines, if they are flang's test.
fn replacement([beyond, best_is_nan, is_number, and, or]: &[String; 5]) -> Option<Vec<String>> {
    let (result, _) = Some(definition(or)).filter(|it| it.1.starts_with("or i1 "))?;
    let (predicate, ty, [element, best]) = comparison(beyond)?;
    let order = predicate.strip_prefix('o').filter(|it| ["gt", "ge", "lt", "le"].contains(it))?;
    let combines = |line: &str, operands: [&String; 2]| {
        values(definition(line).1).eq(operands.map(|it| definition(it).0))
    };
    let is_test = comparison(best_is_nan)? == ("une", ty, [best, best])
        && comparison(is_number)? == ("oeq", ty, [element, element])
        && definition(and).1.starts_with("and i1 ")
        && combines(and, [best_is_nan, is_number])
        && combines(or, [beyond, and]);
    let arguments = format!("i1 {result}.is_candidate, i1 {}", definition(is_number).0);
    is_test.then(|| {
        vec![
            format!("{result}.is_candidate = fcmp u{order} {ty} {element}, {best}"),
            format!("{result} = call i1 @_extremum.is_new({arguments})"),
        ]
    })
}

/// The predicate, the type and the operands of an `fcmp`.
fn comparison(line: &str) -> Option<(&str, &str, [&str; 2])> {
    let mut parts = definition(line).1.strip_prefix("fcmp ")?.split(", ");
    let (mut words, second) = (parts.next()?.rsplit(' '), parts.next()?);
    let (first, ty, predicate) = (words.next()?, words.next()?, words.next()?);
    Some((predicate, ty, [first, second]))
}
