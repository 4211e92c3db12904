//! Turns what a scientist states about a stage into a manifest.
//!
//! The client does this when it reads a job file. For a stage whose units depend on results, the
//! coordinator does it again once those are verified. `engine/WORKFLOWS.md` describes the design.

mod columns;
mod expand;
mod inherit;
mod items;
mod link;
mod preflight;

pub use self::columns::{column_read, match_column_case, tables};
pub use self::expand::{ExpandError, Produced, example_axis, expand, fan_out_axis, produced};
pub use self::items::{ItemsError, read_items};
pub use self::link::{LinkError, LinkProblem, Linked, Producer, Sources, link};
pub use self::preflight::check_units;
