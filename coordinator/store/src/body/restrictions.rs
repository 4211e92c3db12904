//! Who may compute a job and read it.

use manyhands_core::internal::Restrictions;
use manyhands_core::store::StoreError;
use prost::Message;

use crate::codec::group;

#[derive(Clone, PartialEq, Message)]
pub(super) struct RestrictionsBody {
    #[prost(string, optional, tag = "1")]
    group: Option<String>,
    #[prost(bool, tag = "2")]
    is_confidential: bool,
}

impl RestrictionsBody {
    /// `None` for an ordinary job, whose body is then that of older formats.
    pub(super) fn of(restrictions: &Restrictions) -> Option<Self> {
        (*restrictions != Restrictions::default()).then(|| Self {
            group: restrictions.group.as_ref().map(ToString::to_string),
            is_confidential: restrictions.is_confidential,
        })
    }

    pub(super) fn decode(self) -> Result<Restrictions, StoreError> {
        Ok(Restrictions { group: group(self.group)?, is_confidential: self.is_confidential })
    }
}
