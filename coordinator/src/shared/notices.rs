//! The site's notices for volunteers, broadcast to connected workers.

use std::sync::Arc;

use manyhands_core::base::id::HostId;
use manyhands_core::store::StoreError;
use manyhands_proto::v1;
use manyhands_site::Notice;
use manyhands_store::SqlStore;
use tokio::sync::watch;
use tokio_stream::wrappers::WatchStream;

/// The maximum number of notices per host.
const NOTICES_MAX: usize = 3;

/// Selects the first few notices that apply to a host.
pub(crate) fn notices_for(
    host: HostId,
    notices: &[Notice],
    store: &SqlStore,
) -> Result<Vec<v1::Notice>, StoreError> {
    let mut selected = Vec::new();
    for Notice { day, text, job } in notices {
        let notice = v1::Notice { day: day.clone(), text: text.clone() };
        let fits = selected.len() < NOTICES_MAX && !selected.contains(&notice);
        // A notice about a job goes only to hosts that have credit for it.
        if fits && job.map_or(Ok(true), |job| store.has_helped(job, host))? {
            selected.push(notice);
        }
    }
    Ok(selected)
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
