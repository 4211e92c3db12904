//! Asks a project to introduce itself, before its volunteer consents.

use std::path::Path;
use std::time::Duration;

use bytes::Bytes;
use manyhands_proto::identity::Identity;
use manyhands_proto::invite::Invite;
use manyhands_proto::site;
use tokio::time::timeout;

use crate::control::snapshot::Showcase;
use crate::data_folder::ProjectFolder;
use crate::link::Finder;
use crate::peers::Peers;
use crate::project_folders::{joined_projects, locate};

/// The consent text does not wait longer for a coordinator.
const TIMEOUT: Duration = Duration::from_secs(3);

/// What a project says about itself. It is unverified, but bounded and free of control characters.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Introduction {
    /// The project's name; empty if it has none.
    pub name: String,
    /// The public description of one of its open jobs.
    pub job: Option<Showcase>,
    /// That job's picture, with its media type.
    pub picture: Option<(&'static str, Bytes)>,
}

impl Introduction {
    /// Asks with a throwaway key, and without the invite's token. Empty if there is no reply.
    pub async fn fetch(invite: &Invite, data_dir: &Path) -> Self {
        let mut introduction = Self::default();
        let ask = async {
            let identity = Identity::generate().ok()?;
            // Another project's record would lead to that project's coordinator.
            let folder = locate(data_dir, invite, &joined_projects(data_dir))
                .unwrap_or_else(|| ProjectFolder::additional(data_dir, invite));
            let mut finder = Finder::new(invite, folder.coordinators(), false, Peers::default());
            let channel = finder.connect(&identity).await.ok()?.channel;
            let about = site::about(channel.clone(), Vec::new()).await.ok()?;
            introduction.name = about.name;
            let job = introduction.job.insert(about.jobs.into_iter().next()?.into());
            introduction.picture = site::picture(channel, job.job).await.ok();
            Some(())
        };
        let _incomplete = timeout(TIMEOUT, ask).await;
        introduction
    }
}
