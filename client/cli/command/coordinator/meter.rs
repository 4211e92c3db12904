//! Shows the progress of a backup, a restore or a scrub: a bar in a terminal, lines in a log.

use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressFinish};
use manyhands_console::terminal::Terminal;
use manyhands_coordinator::progress::{Phase, Progress};

use crate::progress::percent_bar;

/// Time between progress lines when the output is not a terminal.
const LOG_INTERVAL: Duration = Duration::from_secs(10);

/// The bar disappears when this is dropped.
pub(super) struct Meter {
    terminal: Terminal,
    bar: Option<ProgressBar>,
    line_at: Instant,
}

impl Meter {
    pub(super) fn new(terminal: Terminal) -> Self {
        let bar = || percent_bar(1, "{msg}").with_finish(ProgressFinish::AndClear);
        Self { terminal, bar: terminal.live().then(bar), line_at: Instant::now() }
    }

    pub(super) fn show(&mut self, Progress { phase, done, total }: Progress) {
        let label = match phase {
            Phase::Database => "database",
            Phase::Blobs => "blobs",
        };
        if let Some(bar) = &self.bar {
            bar.set_length(total);
            bar.set_position(done);
            bar.set_message(label);
        } else if self.line_at.elapsed() >= LOG_INTERVAL {
            self.line_at = Instant::now();
            self.terminal.note(&format!("{label}: {} %", done.saturating_mul(100) / total.max(1)));
        }
    }
}
