//! Stubs for systems that run no native jobs.

use std::io;
use std::path::Path;
use std::process::ExitCode;

use manyhands_sandbox::RunReport;
use tokio::sync::watch;

use super::spec::{Control, NativeSpec, RunnerOptions, Unavailable};
use crate::slots::run::SlotEvent;

/// Cannot be constructed on this system.
#[derive(Debug)]
pub enum Runner {}

impl Runner {
    /// Always fails.
    pub async fn open(_options: RunnerOptions) -> Result<Self, Unavailable> {
        Err(Unavailable("only Linux runs native jobs".to_owned()))
    }

    /// Cannot be called.
    pub async fn run(
        &self,
        _spec: NativeSpec,
        _slot: usize,
        _control: watch::Receiver<Control>,
        _on_event: impl Fn(SlotEvent),
    ) -> Option<RunReport> {
        match *self {}
    }
}

/// Always fails.
pub fn unpack_image(_image: &Path, _root: &Path) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

pub(crate) fn has_pinned_level() -> bool {
    false
}

pub(crate) fn run_init() -> Option<ExitCode> {
    None
}
