//! Only maps the public names of earlier releases to the current ones. New code does not use them.

pub use super::self_assign as selfchosen;

#[doc(hidden)]
pub mod looking {
    pub use crate::worker::search_schedule::SearchSchedule as Looking;
}
