//! `manyhands worker export`: prints the volunteer's data from this machine and its coordinators.

use clap::Args;
use manyhands_console::failure::Failure;
use manyhands_console::listing::HostRow;
use manyhands_proto::v1;
use manyhands_worker::consent::Record;
use manyhands_worker::personal_data::{CoordinatorLookup, DataExport, HostIdentity};
use serde::Serialize;

use super::personal_data::{DataArgs, MOVED_HINT, OpenFolder};
use crate::context::Context;

/// Print your data from the worker and its coordinators as JSON, except the secret key
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands worker export > data.json\n\n\
    For your individual credit entries, run `manyhands ledger export`.")]
pub(crate) struct Export {
    #[command(flatten)]
    data: DataArgs,
}

/// The JSON document.
#[derive(Debug, Serialize)]
struct Document {
    data_dir: String,
    hosts: Vec<HostEntry>,
    consent: Vec<Record>,
    leases: usize,
    unacknowledged_reports: usize,
    files: Vec<FileEntry>,
}

/// This machine's identity in one project.
#[derive(Debug, Serialize)]
struct HostEntry {
    key: Option<String>,
    coordinator: Option<String>,
    host: Option<u64>,
    /// Null if the coordinator was not queried, is unreachable or has no data.
    at_coordinator: Option<CoordinatorData>,
    /// The reason that `at_coordinator` is null.
    not_at_coordinator: Option<String>,
}

#[derive(Debug, Serialize)]
struct FileEntry {
    path: String,
    bytes: u64,
}

/// The coordinator's data about a host, excluding signed results and the ledger.
#[derive(Debug, Serialize)]
struct CoordinatorData {
    #[serde(flatten)]
    host: HostRow,
    /// The block that contains the host's public address; null on the operator's own networks.
    address_block: Option<String>,
    enrolled_at_ms: u64,
    /// The addresses that are advertised to peers.
    addresses: Vec<String>,
    pardoned_for: Option<String>,
    has_contradicted: bool,
    site_name: Option<String>,
    team: Option<String>,
    /// The name of this computer on the volunteer's page.
    computer_name: Option<String>,
    is_in_statistics: bool,
}

impl Export {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let OpenFolder { path, export, lookup, .. } = self.data.open(context)?;
        let DataExport { hosts, consents, leases, reports, sizes } = export;
        let mut entries = Vec::new();
        for host in hosts {
            entries.push(HostEntry::query(host, lookup.as_ref(), context).await);
        }
        let files = sizes
            .into_iter()
            .map(|(path, bytes)| FileEntry { path: path.display().to_string(), bytes });
        context.terminal.json(&Document {
            data_dir: path.display().to_string(),
            hosts: entries,
            consent: consents,
            leases,
            unacknowledged_reports: reports,
            files: files.collect(),
        })
    }
}

impl HostEntry {
    /// Queries the coordinator, unless `lookup` is `None`.
    async fn query(
        host: HostIdentity,
        lookup: Option<&CoordinatorLookup>,
        context: &Context,
    ) -> Self {
        let (at_coordinator, not_at_coordinator) = match lookup {
            None => (None, Some("not requested, as --here-only is set".to_owned())),
            Some(lookup) => match host.export_remote_data(lookup).await {
                Ok(reply) => (Some(CoordinatorData::from(reply)), None),
                Err(error) => {
                    let reason = error.to_string();
                    context
                        .terminal
                        .note(&format!("cannot get your data from the coordinator: {reason}"));
                    if !error.is_no_data() {
                        context.terminal.note(MOVED_HINT);
                    }
                    (None, Some(reason))
                }
            },
        };
        let HostIdentity { key, enrolment, .. } = host;
        let (coordinator, host) = enrolment.unzip();
        Self { key, coordinator, host, at_coordinator, not_at_coordinator }
    }
}

impl From<v1::KeptReply> for CoordinatorData {
    fn from(reply: v1::KeptReply) -> Self {
        let non_empty = |text: String| Some(text).filter(|text| !text.is_empty());
        let host = HostRow::from(reply.host.unwrap_or_default());
        Self {
            host: HostRow { volunteer_name: non_empty(reply.volunteer_name), ..host },
            address_block: non_empty(reply.block),
            enrolled_at_ms: reply.enrolled_at_ms,
            addresses: reply.addresses,
            pardoned_for: non_empty(reply.pardoned_for),
            has_contradicted: reply.has_contradicted,
            site_name: non_empty(reply.site_name),
            team: non_empty(reply.team),
            computer_name: non_empty(reply.computer_name),
            is_in_statistics: reply.is_listed,
        }
    }
}
