//! Decides whether this worker's slots run in a container.
//!
//! Policies, security software or a network drive can keep a container from working. If the first
//! slot fails in a container but starts without it, all slots run without a container and report
//! the cause. The decision is final and precedes any guest, so an escaped guest cannot trigger it.

use std::ffi::OsString;
use std::io;
use std::path::Path;
use std::sync::OnceLock;

use manyhands_os::disk;
use manyhands_os::windows::container::Container;

use super::container;
use super::self_test::Fixture;
use crate::isolation::AllowedPaths;

/// The environment variable that passes the cause of a container failure to a slot.
pub(super) const FAILURE: &str = "MANYHANDS_ISOLATION_FAILURE";

/// Keeps the cause within the size limit of a slot's handshake message.
const FAILURE_CHARS_MAX: usize = 200;

/// Set by the first slot that starts: the cause of the container failure, or `None` on success.
static DECISION: OnceLock<Option<String>> = OnceLock::new();

/// An attempt to start a slot.
#[derive(Debug)]
pub(crate) struct StartAttempt {
    failure: Option<String>,
    /// The self-test fixture, which is present until the decision is made.
    fixture: Option<Fixture>,
}

impl StartAttempt {
    pub(crate) fn first() -> Self {
        match DECISION.get() {
            Some(failure) => Self { failure: failure.clone(), fixture: None },
            None => Self { failure: None, fixture: Fixture::new().ok() },
        }
    }

    pub(crate) fn record_success(self) {
        DECISION.get_or_init(|| self.failure);
    }

    /// Returns the fallback attempt without a container, if one is still allowed.
    pub(crate) fn retry(self, cause: &str) -> Option<Self> {
        let failure = Some(cause.chars().take(FAILURE_CHARS_MAX).collect());
        (DECISION.get().is_none() && self.failure.is_none()).then_some(Self { failure, ..self })
    }

    /// The environment variables to pass to the slot.
    pub(crate) fn environment(&self) -> impl Iterator<Item = (&'static str, OsString)> {
        let failure = self.failure.iter().map(|cause| (FAILURE, cause.into()));
        failure.chain(self.fixture.iter().flat_map(Fixture::environment))
    }

    /// Creates the slot's container. Returns `None` if containers fail on this machine.
    pub(crate) fn container(
        &self,
        program: &Path,
        allowed: &AllowedPaths,
        compiled_folder: &Path,
    ) -> io::Result<Option<Container>> {
        disk::private_folder(compiled_folder)?;
        if self.failure.is_some() {
            return Ok(None);
        }
        let name = container::name(allowed, compiled_folder)?;
        let mut allowed = allowed.clone();
        allowed.readable.push(compiled_folder.to_owned());
        allowed.writable.extend(self.fixture.as_ref().map(Fixture::writable_folder));
        container::open(&name, program, &allowed).map(Some)
    }
}
