//! Shared by the command-line tools: output, prompts, exit codes, signals and downloads.

pub mod browser;
pub mod clock;
pub mod failure;
pub mod listing;
pub mod mirror;
pub mod prompt;
pub mod secret;
pub mod signals;
pub mod terminal;
