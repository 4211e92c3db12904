//! What the caller of a change has proved about their right to the account.

use crate::api::account_change::{AccountError, ChangeAccount};
use crate::api::refusal::{LinkError, Refusal};
use crate::base::id::HostId;
use crate::base::time::Timestamp;
use crate::engine::state::check;
use crate::engine::state::owner::Owner;
use crate::host::membership::UNDO_PERIOD;

/// Whether the caller gave the account's recovery code.
#[derive(Clone, Copy, PartialEq, Eq)]
enum CodeProof {
    Given,
    Missing,
    /// There is none, or the caller's computer is older than the one that just created it.
    NotNeeded,
}

pub(super) struct Authority {
    /// The caller's host, unless they have only the recovery code.
    pub(super) host: Option<HostId>,
    code: CodeProof,
    /// Whether the recovery code is so new that a thief may have created it.
    is_code_new: bool,
    /// Whether an invite of the operator named the account.
    is_managed: bool,
    /// Set if the caller's host was removed.
    removal: Option<Refusal>,
}

impl Authority {
    pub(super) fn of(
        owner: &Owner,
        change: &ChangeAccount,
        now: Timestamp,
    ) -> Result<Self, Refusal> {
        let volunteer = &owner.volunteer;
        let has_code = change.recovery.is_some() && change.recovery == volunteer.recovery;
        let host = owner.hosts.iter().find(|host| Some(host.key) == change.by);
        match host {
            Some(host) if host.has_left(now) => check::active(host, now)?,
            // A managed account may have more hosts than are loaded.
            None if change.by.is_some() => return Err(Refusal::Account(AccountError::Managed)),
            None if !has_code => return Err(Refusal::Link(LinkError::UnknownCode)),
            Some(_) | None => {}
        }
        let first_code = volunteer.first_code.filter(|first| now < first.until);
        let is_older = first_code.zip(host).is_some_and(|(first, host)| host.id < first.by);
        Ok(Self {
            host: host.map(|host| host.id),
            code: match volunteer.recovery {
                _ if has_code => CodeProof::Given,
                Some(_) if !is_older => CodeProof::Missing,
                _ => CodeProof::NotNeeded,
            },
            is_code_new: first_code.is_some(),
            is_managed: volunteer.name.is_some(),
            removal: host.filter(|it| it.is_removed()).and_then(|it| Refusal::of_host(it, now)),
        })
    }

    pub(super) fn has_code(&self) -> bool {
        self.code == CodeProof::Given
    }

    /// Checks that the caller may change the account's set of computers at all.
    pub(super) fn check_owner(&self) -> Result<(), Refusal> {
        match &self.removal {
            _ if self.is_managed => Err(Refusal::Account(AccountError::Managed)),
            Some(refusal) => Err(refusal.clone()),
            None => Ok(()),
        }
    }

    /// Checks that the caller gave the recovery code, if they must.
    pub(super) fn check_code(&self) -> Result<(), Refusal> {
        match self.code == CodeProof::Missing {
            true => Err(Refusal::Account(AccountError::NeedsRecoveryCode)),
            false => Ok(()),
        }
    }

    /// When a change that affects other computers takes effect.
    pub(super) fn due_at(&self, now: Timestamp) -> Timestamp {
        if self.has_code() && !self.is_code_new { now } else { now.plus(UNDO_PERIOD) }
    }
}
