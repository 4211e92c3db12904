//! The guests on which machines are compared.
//!
//! - [`programs()`]: real programs.
//! - [`floats()`]: every float instruction, on every class of operand.
//! - [`smith()`] and [`throwing`]: random modules from `wasm-smith`.
//! - [`control_flow()`]: random modules whose output depends on every value that is live across
//!   their loops, calls and exceptions.
//! - [`idioms()`]: random modules made of the code that our optimisations replace.

mod choices;
mod control_flow;
mod floats;
mod idioms;
mod programs;
mod smith;

use std::ops::Range;

pub use self::control_flow::control_flow;
pub use self::floats::floats;
pub use self::idioms::idioms;
pub use self::programs::programs;
pub use self::smith::{smith, throwing};
use crate::case::Case;

/// The cases whose names start with `prefix`, using `seeds` for the generated guests. This does
/// not include [`control_flow()`].
pub fn named(prefix: &str, seeds: Range<u64>) -> impl Iterator<Item = Case> + Send {
    let is_selected = move |name: &str| name.starts_with(prefix);
    let programs = programs().into_iter().filter(move |case| is_selected(&case.name));
    let generated = seeds.clone().filter(move |&seed| is_selected(&smith::name(seed))).map(smith);
    let idioms = seeds.clone().filter(move |&seed| is_selected(&idioms::name(seed)));
    let throwing =
        seeds.filter(move |&seed| is_selected(&smith::throwing_name(seed))).map(throwing);
    programs
        .chain(floats(prefix))
        .chain(generated)
        .chain(throwing)
        .chain(idioms.map(idioms::resumable_idioms))
}
