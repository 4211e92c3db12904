//! The changes that volunteers make to their accounts. `engine/ACCOUNTS.md` states the rules.

use crate::api::linking::{Merge, SetCode};
use crate::base::digest::Digest;
use crate::base::id::HostId;
use crate::base::key::Key;
use crate::base::time::Span;
use crate::host::volunteer::CodeKind;

/// Stands for a recovery code in the audit log, where others have their key.
pub const RECOVERY_CODE_KEY: Key = Key([0; 32]);

/// Changes the account of a host, or of a recovery code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ChangeAccount {
    /// The authenticated key of one of the account's hosts, unless the caller has only the code.
    pub by: Option<Key>,
    /// The digest of what the caller gave as the account's recovery code.
    pub recovery: Option<Digest>,
    /// The change.
    pub action: AccountAction,
}

/// A change to an account.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AccountAction {
    /// Replaces a code. The fields are those of [`SetCode`].
    SetCode {
        /// The code to replace.
        kind: CodeKind,
        /// The digest of the new secret. `None` only revokes the old one.
        code: Option<Digest>,
        /// The digest of the project's public invite.
        invite: Option<Digest>,
    },
    /// Merges the account into the one that has the code with this digest.
    Merge(Digest),
    /// Stops a host's work, and has it erased.
    Remove(HostId),
    /// Cancels the pending removal of a host, or the merge that it asked for.
    Undo(HostId),
}

/// Why an account cannot be changed, or one of its hosts gets no work.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AccountError {
    /// An invite named the account.
    #[error(
        "this account was created by an invite of the grid's operator, who manages its computers; \
         ask the operator"
    )]
    Managed,
    /// The account has a recovery code, and the caller gave none or another.
    #[error("this needs the account's recovery code, and it is missing or wrong")]
    NeedsRecoveryCode,
    /// The account to merge into has a recovery code, and the caller gave its link.
    #[error("the other account has a recovery code: enter that instead of a link")]
    NeedsOtherRecoveryCode,
    /// The host is not one of the account's.
    #[error("host {0} is not in this account")]
    ForeignHost(HostId),
    /// Nothing is pending for the host, or the change is already due.
    #[error("host {0} has no change that can still be undone")]
    NothingToUndo(HostId),
    /// The host awaits approval.
    #[error(
        "host {0} joined without an invite of its own, and awaits approval; ask the grid's \
         operator to run `manyhands host approve {0}`"
    )]
    AwaitsApproval(HostId),
    /// The host does not await approval.
    #[error("host {0} is already admitted, so it needs no approval")]
    NeedsNoApproval(HostId),
    /// The host was removed from its account.
    #[error("host {host} was removed from its account{}", describe_removal(*left))]
    Removed {
        /// The host.
        host: HostId,
        /// The time until it is erased.
        left: Span,
    },
}

impl From<SetCode> for ChangeAccount {
    fn from(SetCode { by, kind, code, invite }: SetCode) -> Self {
        Self { by: Some(by), recovery: None, action: AccountAction::SetCode { kind, code, invite } }
    }
}

impl From<Merge> for ChangeAccount {
    fn from(Merge { by, code }: Merge) -> Self {
        Self { by: Some(by), recovery: None, action: AccountAction::Merge(code) }
    }
}

fn describe_removal(left: Span) -> String {
    if left == Span(0) {
        return ", and is being erased".to_owned();
    }
    format!(
        ", and will be erased in {left}; to undo that, sign in with `manyhands worker site`, or \
         ask the grid's operator for a pardon"
    )
}
