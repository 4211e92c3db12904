//! Internal to Manyhands: only our own crates may use this module, and any release may change it.
//!
//! It gives the usual terms to released names that cannot be changed.

use chacha20::cipher::StreamCipherSeek as _;
use manyhands_core::job::private::InputKey;

use crate::document::receipt::{AuditFacts, HostFacts};
use crate::private::Cipher;
use crate::slot::v1::Run;
use crate::v1::Scientist;

pub use crate::convert::slot_note as decode_slot_reply;
pub use crate::convert::units::{job_summary, unit_attempts, unit_record};
pub use crate::slot::v1::Furniture as WireGuestEnvironment;
pub use crate::slot::v1::Note as SlotReplyFrame;
pub use crate::slot::v1::Order as SlotRequestFrame;
pub use crate::slot::v1::Wall as WireIsolationLayer;
pub use crate::slot::v1::Wish as SlotControlFrame;
pub use crate::slot::v1::note::Note as SlotReply;
pub use crate::slot::v1::order::Order as SlotRequest;
pub use crate::slot::v1::wish::Wish as SlotControl;
pub use crate::v1::Act as WireAuditLogEntry;
pub(crate) use crate::v1::Outlook as WireAvailability;
pub use crate::v1::Rank as WireAdminRole;
pub use crate::v1::Terms as WireQuota;

pub use crate::cluster::FromLeader::Came as HostsConnected;
pub use crate::cluster::FromLeader::Went as HostsDisconnected;

impl AuditFacts {
    /// Results that were initially accepted from a single host.
    pub fn accepted(&self) -> u64 {
        self.believed
    }
}

impl HostFacts {
    /// `active` or `suspended`.
    pub fn state(&self) -> &str {
        &self.standing
    }

    #[cfg(test)]
    pub(crate) fn set_state(&mut self, value: String) {
        self.standing = value;
    }
}

impl Run {
    /// Takes the guest's environment variables and output patterns out of the message.
    pub fn take_environment(&mut self) -> Option<WireGuestEnvironment> {
        self.furniture.take()
    }
}

impl Scientist {
    /// The scientist's quota.
    pub fn quota(&self) -> WireQuota {
        self.terms.unwrap_or_default()
    }

    /// Replaces the quota.
    pub fn set_quota(&mut self, value: WireQuota) {
        self.terms = Some(value);
    }

    /// The scientist's administrative role.
    pub fn admin_role(&self) -> WireAdminRole {
        self.rank()
    }
}

impl WireAdminRole {
    /// May only view.
    pub const VIEWER: Self = Self::Look;

    /// May also manage the grid.
    pub const OPERATOR: Self = Self::Operate;

    /// May also assign roles.
    pub const OWNER: Self = Self::Own;
}

/// A smaller blob is uploaded from its start after an interruption.
pub const RESUMABLE_BYTES_MIN: u64 = 1 << 20;

impl Cipher {
    /// Starts at `offset` in the blob that `key` belongs to.
    #[must_use]
    pub fn at(key: &InputKey, offset: u64) -> Self {
        let mut cipher = Self::new(key);
        cipher.0.seek(offset);
        cipher
    }
}
