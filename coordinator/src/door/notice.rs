//! Something new, and whose machines tell of it.

use manyhands_core::base::id::{HostId, JobId};
use manyhands_core::store::StoreError;
use manyhands_proto::v1;

use crate::store::sqlite::SqliteStore;

/// Notices that one host is told.
const TOLD_MAX: usize = 3;

/// News of the operator, or a paper.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Notice {
    pub(crate) day: String,
    pub(crate) text: String,
    /// It is only for those who helped with this.
    pub(crate) job: Option<JobId>,
}

impl Notice {
    /// The first few that are for a host.
    pub(crate) fn for_host(
        all: &[Self],
        host: HostId,
        store: &SqliteStore,
    ) -> Result<Vec<v1::Notice>, StoreError> {
        let mut told = Vec::new();
        for Self { day, text, job } in all {
            let notice = v1::Notice { day: day.clone(), text: text.clone() };
            let has_room = told.len() < TOLD_MAX && !told.contains(&notice);
            if has_room && job.map_or(Ok(true), |job| store.has_helped(job, host))? {
                told.push(notice);
            }
        }
        Ok(told)
    }
}
