//! Renders what is known about a job's units, for its page and for its report.
//!
//! It uses only the messages of the `Units` service, so a report needs no website.

mod axis;
pub(crate) mod charts;
pub(crate) mod health;
pub(crate) mod outputs;
pub(crate) mod plot;
pub(crate) mod report;
pub(crate) mod table;
mod view;

pub(crate) use self::view::View;
