//! This module only maps old public names to the current ones, for API compatibility.

use manyhands_proto::v1::{ForgetReply, KeptReply};

pub use crate::data_folder::DataFolderError as HomeError;
pub use crate::page::set_preference as prefer;
use crate::personal_data::{CoordinatorLookup, HostIdentity, RemoteError};

/// The former name of [`personal_data`](crate::personal_data).
pub mod kept {
    pub use crate::personal_data::{
        DataError as KeptError, DataExport as Kept, HostIdentity as KeptHost, *,
    };
}

type Remote<T> = Result<T, RemoteError>;

#[doc(hidden)]
impl HostIdentity {
    pub async fn ask_what_is_kept(&self, lookup: &CoordinatorLookup) -> Remote<KeptReply> {
        self.export_remote_data(lookup).await
    }

    pub async fn ask_to_forget(&self, lookup: &CoordinatorLookup) -> Remote<ForgetReply> {
        self.erase_remote_data(lookup).await
    }
}

#[doc(hidden)]
impl RemoteError {
    #[must_use]
    pub fn means_nothing_is_kept(&self) -> bool {
        self.is_no_data()
    }
}
