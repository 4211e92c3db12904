//! The site's notices for volunteers, broadcast to connected workers.

use std::sync::Arc;

use manyhands_core::base::id::{HostId, JobId};
use manyhands_core::store::StoreError;
use manyhands_proto::v1;
use tokio::sync::watch;
use tokio_stream::wrappers::WatchStream;

use crate::store::sqlite::SqlStore;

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
        store: &SqlStore,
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

/// The current notices. There are none without a site.
#[derive(Debug, Default)]
pub(crate) struct NoticeFeed(watch::Sender<Option<Arc<[Notice]>>>);

impl NoticeFeed {
    /// Yields the current notices, if any were posted, and then each change.
    pub(crate) fn subscribe(&self) -> WatchStream<Option<Arc<[Notice]>>> {
        let notices = self.0.subscribe();
        let is_posted = notices.borrow().is_some();
        if is_posted { WatchStream::new(notices) } else { WatchStream::from_changes(notices) }
    }

    /// Replaces the notices, and wakes subscribers if they changed.
    pub(crate) fn post(&self, notices: &[Notice]) {
        self.0
            .send_if_modified(|posted| posted.replace(notices.into()).as_deref() != Some(notices));
    }
}
