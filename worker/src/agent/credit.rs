//! Tracks the credit that a project has granted to this host.

use tokio::sync::watch;

use crate::control::Status;
use crate::control::snapshot::Credit;
use crate::state_files::StateFiles;

/// Amounts are in millionths of a credit.
#[derive(Debug)]
pub(super) struct CreditTracker {
    /// The total when the worker started.
    initial: u64,
    /// The latest total from the coordinator, if it has ever sent one.
    total: Option<u64>,
}

impl CreditTracker {
    pub(super) fn load(files: &StateFiles) -> Self {
        let total = files.read_credit();
        Self { initial: total.unwrap_or(0), total }
    }

    pub(super) fn save(&self, files: &StateFiles) {
        if let Some(total) = self.total {
            files.write_credit(total);
        }
    }

    /// Adds acknowledged reports to `status`. `total` is this host's new total credit.
    pub(super) fn on_acknowledged(
        &mut self,
        reports: u64,
        total: u64,
        status: &watch::Sender<Status>,
    ) {
        let before = self.summary().since_start_micro;
        self.total = Some(total);
        let after = self.summary().since_start_micro;
        status.send_modify(|status| {
            status.reported += reports;
            status.credit_micro = status.credit_micro.saturating_add(after).saturating_sub(before);
        });
    }

    /// Whether any result of this host has been verified.
    pub(super) fn has_credit(&self) -> bool {
        self.total.is_some_and(|credit| credit > 0)
    }

    /// If credit was revoked, the amount since the start does not drop below zero.
    pub(super) fn summary(&self) -> Credit {
        let since_start_micro = self.total.unwrap_or(0).saturating_sub(self.initial);
        Credit { total_micro: self.total, since_start_micro }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn credit_since_start_excludes_the_saved_total() {
        let folder = tempfile::tempdir().unwrap();
        let files = StateFiles::new(folder.path().to_owned());
        let mut credit = CreditTracker::load(&files);
        assert_eq!(credit.summary(), Credit { total_micro: None, since_start_micro: 0 });
        credit.total = Some(5);
        assert_eq!(credit.summary(), Credit { total_micro: Some(5), since_start_micro: 5 });
        credit.save(&files);
        let mut credit = CreditTracker::load(&files);
        assert_eq!(credit.summary(), Credit { total_micro: Some(5), since_start_micro: 0 });
        credit.total = Some(12);
        assert_eq!(credit.summary(), Credit { total_micro: Some(12), since_start_micro: 7 });
        credit.total = Some(3);
        assert_eq!(credit.summary(), Credit { total_micro: Some(3), since_start_micro: 0 });
    }
}
