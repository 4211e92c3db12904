//! What a scientist can learn about a job's units: their records, and a summary of all of them.
//!
//! Both are derived from the unit rows when they are asked for, so the engine does no work for
//! them. A [`Selection`] picks units without reading their rows, and a [`SummaryBuilder`] needs
//! bounded memory however many rows it sees.

mod cause;
mod distribution;
mod failures;
mod numbers;
mod parameter;
mod printable;
mod record;
mod selection;
mod summary;
mod timeline;

pub use self::cause::{Cause, CauseKind, last_line};
pub use self::distribution::Distribution;
pub use self::failures::FailureGroup;
pub use self::numbers::numbers;
pub use self::parameter::{Parameter, number};
pub use self::printable::{printable, printable_error, split_error};
pub use self::record::{Attempt, Figures, Stage, UnitStatus, time_text};
pub use self::selection::{Condition, Ranking, Selection, SelectionError, SortKey, spread};
pub use self::summary::{StageUsage, Summary, SummaryBuilder};
pub use self::timeline::{Activity, Timeline};

#[cfg(test)]
mod tests;
