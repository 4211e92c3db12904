//! The report of one stage, which runs either a module or a command.

use manyhands_console::failure::Failure;
use manyhands_console::terminal::Terminal;
use serde::Serialize;

use super::container::ContainerRow;
use super::report::{self, CheckRow};
use super::show;

#[derive(Debug, Serialize)]
#[serde(untagged)]
pub(super) enum StageRow {
    Module(Box<CheckRow>),
    Container(Box<ContainerRow>),
}

impl StageRow {
    pub(super) fn show(&self, terminal: Terminal) -> Result<(), Failure> {
        match self {
            Self::Module(row) => show::show(terminal, row),
            Self::Container(row) => row.show(terminal),
        }
    }

    /// The program's failure, if it failed.
    pub(super) fn message(&self) -> Option<&String> {
        match self {
            Self::Module(row) => row.message.as_ref(),
            Self::Container(row) => row.message.as_ref(),
        }
    }

    /// Whether the check passed. If it `is_inconclusive`, the program's failure does not count.
    pub(super) fn verdict(&self, is_inconclusive: bool) -> Result<(), Failure> {
        match self {
            Self::Module(row) if is_inconclusive => row.findings.verdict(),
            Self::Module(row) => report::verdict(row),
            Self::Container(_) if is_inconclusive => Ok(()),
            Self::Container(row) => row.verdict(),
        }
    }
}
