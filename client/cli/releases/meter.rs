//! Shows the progress of downloads on stderr: a bar in a terminal, and lines in a log.

use std::io::{self, IsTerminal as _};
use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressFinish};
use manyhands_console::terminal::Terminal;
use manyhands_core::base::size::Size;
use manyhands_release::Progress;

use crate::progress::percent_bar;

const LOG_INTERVAL: Duration = Duration::from_secs(10);

/// The bar disappears when this is dropped.
pub(crate) struct DownloadMeter {
    terminal: Terminal,
    /// What happens to a file, such as `downloading`.
    verb: &'static str,
    name: String,
    bar: Option<ProgressBar>,
    line_at: Instant,
}

impl DownloadMeter {
    pub(crate) fn new(terminal: Terminal, verb: &'static str) -> Self {
        Self { terminal, verb, name: String::new(), bar: None, line_at: Instant::now() }
    }

    fn start(&mut self, name: &str, size_bytes: Option<u64>) {
        self.bar = None;
        let size = size_bytes.map(|bytes| format!(" ({})", Size(bytes))).unwrap_or_default();
        self.terminal.note(&format!("{} {name}{size}", self.verb));
        let bar = |bytes| percent_bar(bytes, "{binary_bytes_per_sec}");
        // Not `Terminal::live`: the compiler and Python read our standard output.
        let length = size_bytes.filter(|_| io::stderr().is_terminal());
        self.bar = length.map(|bytes| bar(bytes).with_finish(ProgressFinish::AndClear));
        name.clone_into(&mut self.name);
        self.line_at = Instant::now();
    }
}

impl Progress for DownloadMeter {
    fn advance(&mut self, name: &str, received_bytes: u64, size_bytes: Option<u64>) {
        if name != self.name {
            self.start(name, size_bytes);
        }
        if let Some(bar) = &self.bar {
            bar.set_position(received_bytes);
        } else if self.line_at.elapsed() >= LOG_INTERVAL {
            self.line_at = Instant::now();
            self.terminal.note(&format!("  {} so far", Size(received_bytes)));
        }
    }
}
