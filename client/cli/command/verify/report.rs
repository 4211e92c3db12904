//! Prints the outcome of a successful verification.

use std::collections::BTreeSet;

use manyhands_console::failure::Failure;
use manyhands_console::terminal::{Style, Terminal, plain};

use crate::signer::Signer;

/// A verified receipt. Its texts may quote the receipt, so they are sanitised when printed.
pub(super) struct Report {
    /// The job or workflow that the receipt covers.
    pub(super) subject: String,
    /// Whether the outputs were verified too.
    pub(super) has_outputs: bool,
    pub(super) signer: Signer,
    /// The proven facts, one on each line.
    pub(super) details: Vec<String>,
    pub(super) assumptions: Vec<String>,
}

impl Report {
    /// Prints the verdict, then the details and the assumptions.
    pub(super) fn print(self, terminal: Terminal) -> Result<(), Failure> {
        let verdict = Style::Good.paint("✓ verified", terminal);
        let scope = if self.has_outputs { "receipt and outputs" } else { "receipt" };
        terminal.line(&format!("{verdict} the {scope} of {}", plain(&self.subject)))?;
        let print_item = |text: &str| terminal.line(&format!("  {}", plain(text)));
        print_item(&self.signer.to_string())?;
        self.details.iter().try_for_each(|detail| print_item(detail))?;
        terminal.line("The receipt assumes, but does not prove, that:")?;
        BTreeSet::from_iter(&self.assumptions).into_iter().try_for_each(|it| print_item(it))?;
        self.signer.warn_if_unknown(terminal);
        Ok(())
    }
}
