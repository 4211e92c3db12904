//! The commands with which volunteers manage their accounts.

use crate::base::digest::Digest;
use crate::base::key::Key;
use crate::host::volunteer::CodeKind;

/// Replaces a code of the caller's account. An existing recovery code cannot be replaced this way.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SetCode {
    /// The authenticated key of one of the account's hosts.
    pub by: Key,
    /// The code to replace.
    pub kind: CodeKind,
    /// The digest of the new secret. `None` only revokes the old one.
    pub code: Option<Digest>,
    /// The digest of the project's public invite. An account of browser tabs was never admitted, so
    /// it can create a code only while this invite is valid.
    pub invite: Option<Digest>,
}

/// Merges the caller's account into the one that a code belongs to. It is refused if the caller's
/// has a recovery code, and waits a week if that has several computers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Merge {
    /// The authenticated key of one of the hosts that move.
    pub by: Key,
    /// The digest of the other account's code.
    pub code: Digest,
}
