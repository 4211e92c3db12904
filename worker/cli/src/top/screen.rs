//! A guard that switches the terminal to full-screen mode.

use std::io;

use ratatui::{DefaultTerminal, Frame};

/// Restores the terminal on drop. The hook that `try_init` installs restores it on a panic.
pub(super) struct Screen(DefaultTerminal);

impl Screen {
    /// Enables raw mode and the alternate screen.
    pub(super) fn open() -> io::Result<Self> {
        ratatui::try_init().map(Self)
    }

    pub(super) fn draw(&mut self, draw: impl FnOnce(&mut Frame<'_>)) -> io::Result<()> {
        self.0.draw(draw).map(drop)
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        ratatui::restore();
    }
}
