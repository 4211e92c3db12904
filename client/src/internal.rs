//! Internal to Manyhands: only our own crates may use this module, and any release may change it.
//!
//! It gives the usual terms to released names that cannot be changed.

use manyhands_net::link::Channel;
use manyhands_proto::v1::confidentiality_client::ConfidentialityClient;
use manyhands_proto::v1::notifications_client::NotificationsClient;
use manyhands_proto::v1::releases_client::ReleasesClient;
use manyhands_proto::v1::units_client::UnitsClient;

use crate::fetch::Destination;
use crate::job_file::JobFile;
use crate::session::Session;

pub use crate::fetch::FetchError::Taken as FolderInUse;
pub use crate::ledger::ExportError::Taken as ExportTargetInUse;

/// The summary of 100 stages may have 2,000 causes, each with its logs.
const UNITS_MESSAGE_BYTES_MAX: usize = 32 << 20;

impl JobFile {
    /// One-line warnings about likely mistakes in the job file.
    pub fn warnings(&self) -> &[String] {
        &self.doubts
    }

    pub(crate) fn add_warnings(&mut self, warnings: impl Iterator<Item = String>) {
        self.doubts.extend(warnings);
    }
}

impl Session {
    /// A client of the `Confidentiality` service.
    #[must_use]
    pub fn confidentiality(&self) -> ConfidentialityClient<Channel> {
        ConfidentialityClient::new(self.channel.clone())
    }

    /// A client of the `Units` service.
    #[must_use]
    pub fn units(&self) -> UnitsClient<Channel> {
        UnitsClient::new(self.channel.clone()).max_decoding_message_size(UNITS_MESSAGE_BYTES_MAX)
    }

    /// A client of the `Notifications` service.
    #[must_use]
    pub fn notifications(&self) -> NotificationsClient<Channel> {
        NotificationsClient::new(self.channel.clone())
    }

    /// A client of the `Releases` service.
    #[must_use]
    pub fn releases(&self) -> ReleasesClient<Channel> {
        ReleasesClient::new(self.channel.clone())
    }
}

impl Destination {
    /// Also downloads the earlier results of reopened units, which `results.csv` marks.
    pub fn include_withdrawn(&mut self) {
        self.include_withdrawn = true;
    }
}
