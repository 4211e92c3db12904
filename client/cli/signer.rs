//! Checks the key that signed a receipt or a ledger against the keys that the user knows.

use std::fmt;
use std::path::Path;

use manyhands_console::failure::Failure;
use manyhands_console::terminal::Terminal;
use manyhands_proto::identity::PublicKey;

use crate::context::Context;

/// A signing key, and why the user can trust it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Signer {
    /// The key from `--key`.
    Expected(PublicKey),
    /// The key of the joined coordinator.
    Joined(PublicKey),
    /// Any other key.
    Unknown(PublicKey),
}

impl Signer {
    /// Classifies the key that signed `file`. Fails if it differs from the `expected` key.
    pub(crate) fn identify(
        context: &Context,
        signer: PublicKey,
        expected: Option<PublicKey>,
        file: &Path,
    ) -> Result<Self, Failure> {
        match expected {
            Some(expected) if expected == signer => Ok(Self::Expected(signer)),
            Some(expected) => {
                let message = format!("{}: signed by {signer}, not by {expected}", file.display());
                Err(Failure::bad_input(message))
            }
            None if joined_key(context) == Some(signer) => Ok(Self::Joined(signer)),
            None => Ok(Self::Unknown(signer)),
        }
    }

    /// Explains how to check an unknown key.
    pub(crate) fn warn_if_unknown(self, terminal: Terminal) {
        if matches!(self, Self::Unknown(_)) {
            terminal.note(
                "warning: anyone can sign with their own key; compare this key with the part after \
                 `#` in an invite to the grid, or pass that part as --key",
            );
        }
    }
}

/// The key of the coordinator that the user joined, if any.
fn joined_key(context: &Context) -> Option<PublicKey> {
    context.profile().ok()?.coordinator().ok()?.endpoint().key()
}

impl fmt::Display for Signer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Expected(key) => write!(f, "signed by {key}, which matches --key"),
            Self::Joined(key) => write!(f, "signed by {key}, the coordinator that you joined"),
            Self::Unknown(key) => write!(f, "signed by {key}, an unknown key"),
        }
    }
}
