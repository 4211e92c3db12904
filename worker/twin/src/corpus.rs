//! Guests to compare machines with.
//!
//! Map: `programs` are real ones; `floats` tries every float instruction on every kind of value along
//! every way by which a float's bits can be seen; `smith` makes guests that nobody would write, one
//! from each seed, and one more that throws exceptions. `control_flow` makes guests whose output
//! depends on every value that is live across their loops, calls and exceptions.

mod control_flow;
mod floats;
mod programs;
mod smith;

use std::ops::Range;

pub use self::control_flow::control_flow;
pub use self::floats::floats;
pub use self::programs::programs;
pub use self::smith::{smith, throwing};
use crate::case::Case;

/// The guests whose names begin with `prefix`, with these seeds of `smith`. All names begin with
/// nothing.
pub fn named(prefix: &str, seeds: Range<u64>) -> impl Iterator<Item = Case> + Send {
    let begins = move |name: &str| name.starts_with(prefix);
    let programs = programs().into_iter().filter(move |case| begins(&case.name));
    let made = seeds.clone().filter(move |&seed| begins(&smith::name(seed))).map(smith);
    let throwing = seeds.filter(move |&seed| begins(&smith::throwing_name(seed))).map(throwing);
    programs.chain(floats(prefix)).chain(made).chain(throwing)
}
