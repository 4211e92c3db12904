//! A connection to the coordinator, with a gRPC client for each of its services.

use manyhands_net::link::{self, Endpoint, LinkError};
use manyhands_proto::document::coordinators::COORDINATORS_BYTES_MAX;
use manyhands_proto::identity::Identity;
use manyhands_proto::v1::DescribeRequest;
use manyhands_proto::v1::admin_client::AdminClient;
use manyhands_proto::v1::blobs_client::BlobsClient;
use manyhands_proto::v1::jobs_client::JobsClient;
use manyhands_proto::v1::ledger_client::LedgerClient;
use manyhands_proto::v1::plans_client::PlansClient;
use manyhands_proto::v1::whereabouts_client::WhereaboutsClient;

use crate::direct::Transfers;

/// Maximum size of a message from the coordinator. A page of 1,000 jobs or hosts is far smaller.
const MESSAGE_BYTES_MAX: usize = 8 * 1024 * 1024;

/// A connection that is authenticated with one key.
#[derive(Clone, Debug)]
pub struct Session {
    pub(crate) channel: link::Channel,
}

impl Session {
    /// Connects to the coordinator.
    ///
    /// # Errors
    /// If the coordinator is unreachable, or its key is not the pinned one.
    pub async fn open(endpoint: &Endpoint, identity: &Identity) -> Result<Self, LinkError> {
        Ok(Self { channel: link::connect(endpoint, identity).await? })
    }

    /// Wraps an existing connection.
    #[must_use]
    pub fn over(channel: link::Channel) -> Self {
        Self { channel }
    }

    /// The service for submitting, watching and fetching jobs.
    #[must_use]
    pub fn jobs(&self) -> JobsClient<link::Channel> {
        JobsClient::new(self.channel.clone()).max_decoding_message_size(MESSAGE_BYTES_MAX)
    }

    pub(crate) fn plans(&self) -> PlansClient<link::Channel> {
        PlansClient::new(self.channel.clone()).max_decoding_message_size(MESSAGE_BYTES_MAX)
    }

    /// Requests a URL that signs a browser in to the project's website.
    ///
    /// # Errors
    /// If the coordinator has no website.
    pub async fn login(&self) -> Result<String, tonic::Status> {
        manyhands_proto::site::login(self.channel.clone()).await
    }

    /// Sets what is public about one of the caller's jobs. See
    /// [`WorkflowFile::public`](crate::job_file::WorkflowFile::public).
    ///
    /// # Errors
    /// If the job is another scientist's, or the coordinator is too old.
    pub async fn describe(
        &self,
        job: u64,
        mut public: DescribeRequest,
    ) -> Result<(), tonic::Status> {
        public.showcase.get_or_insert_default().job = job;
        manyhands_proto::site::describe(self.channel.clone(), public).await
    }

    /// The service for uploading and downloading blobs.
    #[must_use]
    pub fn blobs(&self) -> BlobsClient<link::Channel> {
        BlobsClient::new(self.channel.clone()).max_decoding_message_size(MESSAGE_BYTES_MAX)
    }

    /// The service that presigns URLs for the bucket.
    pub(crate) fn transfers(&self) -> Transfers {
        Transfers::new(self.channel.clone())
    }

    /// The service for reading the credit ledger.
    #[must_use]
    pub fn ledger(&self) -> LedgerClient<link::Channel> {
        LedgerClient::new(self.channel.clone()).max_decoding_message_size(MESSAGE_BYTES_MAX)
    }

    /// The `Whereabouts` service, which returns the signed list of the coordinators' addresses.
    #[must_use]
    pub fn whereabouts(&self) -> WhereaboutsClient<link::Channel> {
        WhereaboutsClient::new(self.channel.clone())
            .max_decoding_message_size(COORDINATORS_BYTES_MAX)
    }

    /// The administration service. It requires the coordinator's own key or an administrative role.
    #[must_use]
    pub fn admin(&self) -> AdminClient<link::Channel> {
        AdminClient::new(self.channel.clone()).max_decoding_message_size(MESSAGE_BYTES_MAX)
    }
}
