//! The calls that an attacker makes on the project's site to link hosts and merge accounts.

use manyhands_core::api::command::{Command, Enrol, SetCode};
use manyhands_core::api::reply::Reply;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::HostId;
use manyhands_core::base::time::Timestamp;
use manyhands_core::host::volunteer::CodeKind;
use manyhands_core::internal::{AccountAction, ChangeAccount};
use manyhands_core::store::Store as _;

use super::{Coordinator, Fault};

impl Coordinator {
    /// Enrols a key with the recovery code of its machine's previous identity. If that is refused,
    /// the key becomes a new volunteer.
    pub(super) fn link(&mut self, index: u32, enrol: &Enrol, now: Timestamp) -> Result<(), Fault> {
        let code = Some(recovery_code(index));
        let linked = self.execute(Command::Enrol(Enrol { token: code, ..enrol.clone() }), now)?;
        if matches!(linked, Some(Reply::Refused(_))) {
            self.execute(Command::Enrol(enrol.clone()), now)?;
        }
        if self.store.volunteer_by_code(&recovery_code(index))?.is_none() {
            let set = SetCode { by: enrol.key, kind: CodeKind::Recovery, code, invite: None };
            self.execute(Command::SetCode(set), now)?;
        }
        Ok(())
    }

    /// Tries to merge a host's account into that of the neighbouring host.
    pub(super) fn merge(&mut self, index: u32, host: HostId, now: Timestamp) -> Result<(), Fault> {
        let Some(host) = self.store.host(host)? else { return Ok(()) };
        let recovery = self.store.volunteer(host.owner())?.and_then(|owner| owner.recovery);
        let action = AccountAction::Merge(recovery_code(index ^ 1));
        let merge = ChangeAccount { by: Some(host.key), recovery, action };
        self.execute(Command::ChangeAccount(merge), now).map(drop)
    }
}

fn recovery_code(index: u32) -> Digest {
    Digest::of(&index.to_le_bytes())
}
