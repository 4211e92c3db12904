//! `manyhands project sign`: sign a record of coordinators with the project key.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use clap::Args;
use manyhands::quantity;
use manyhands_console::clock;
use manyhands_console::failure::Failure;
use manyhands_console::secret::secret_parser;
use manyhands_core::base::key::Key;
use manyhands_core::base::time::Span;
use manyhands_core::peer::{CoordinatorAt, CoordinatorRecord, Coordinators, SignedCoordinators};
use manyhands_net::internal::LanEndpoint;
use manyhands_net::link::Endpoint;
use manyhands_os::advice;
use manyhands_proto::document::coordinators::{CoordinatorsFileError, read_file, write_file};
use manyhands_proto::identity::Identity;
use manyhands_proto::invite::Invite;
use manyhands_proto::peer::sign_coordinators;

use super::show;
use crate::context::Context;

/// Write and sign a record (a file that lists the coordinators' addresses), replacing any older one
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands project sign --key project.key --coordinator \
                        'manyhands://grid.example.org:7654/#KEY' --coordinator \
                        'manyhands://spare.example.org:7654/#KEY' record")]
#[command(
    override_usage = "manyhands project sign [OPTIONS] --key <FILE> --coordinator <INVITE>\n\
                            \x20      <RECORD>"
)]
pub(crate) struct Sign {
    /// The file with the project's key
    #[arg(long, value_name = "FILE")]
    key: PathBuf,
    /// A coordinator's address and key, as it prints them at startup. Repeat this for each further
    /// address or coordinator, with the preferred address first
    #[arg(long, value_name = "INVITE", required = true, value_parser = secret_parser::<Invite>())]
    coordinator: Vec<Invite>,
    /// How long the record is valid, up to 400 days
    #[arg(long, value_name = "DURATION", default_value = "90d", value_parser = quantity::span)]
    expires: Span,
    /// The sequence number, which must exceed the previous record's [default: the current time in
    /// milliseconds]
    #[arg(long, value_name = "N")]
    seq: Option<u64>,
    /// The record file to write
    record: PathBuf,
}

impl Sign {
    pub(super) fn run(self, context: &Context) -> Result<(), Failure> {
        let now = clock::now();
        let identity = load_key(&self.key)?;
        let project = Key(*identity.public_key().as_bytes());
        let file = self.record.display();
        let mut current = load_record(&self.record, project)?;
        // The clock may have been ahead when the previous record was signed.
        let next = current.record().map_or(0, |current| current.record.seq().saturating_add(1));
        let record = CoordinatorRecord::new(
            project,
            coordinators(&self.coordinator)?,
            self.seq.unwrap_or_else(|| now.0.max(next)),
            now.plus(self.expires),
        );
        let record = record.map_err(Failure::bad_input)?;
        let signed = sign_coordinators(&identity, record)
            .ok_or_else(|| Failure::failed("the record belongs to a different project key"))?;
        current
            .insert_record(signed.clone(), now)
            .map_err(|error| Failure::bad_input(format!("{file}: {error}")))?;
        write_file(&self.record, &signed)
            .map_err(|error| Failure::failed(format!("{file}: {}", advice::new_file(&error))))?;
        show::print(context, &signed, now)?;
        context.terminal.note(&format!(
            "restart each coordinator with the new record: manyhands coordinator --record {file}"
        ));
        Ok(())
    }
}

/// Loads an existing key. Signing must not create a new project by accident.
fn load_key(path: &Path) -> Result<Identity, Failure> {
    if !path.is_file() {
        return Err(Failure::bad_input(format!("{}: key file not found", path.display()))
            .hint("create one with `manyhands project key FILE`"));
    }
    Identity::load_or_create(path).map_err(Failure::failed)
}

/// Loads the current record, if the file exists.
fn load_record(path: &Path, project: Key) -> Result<Coordinators, Failure> {
    match read_file(path) {
        Ok(SignedCoordinators { record, .. }) if *record.project() != project => {
            let message = format!("{}: this record belongs to another project", path.display());
            Err(Failure::bad_input(message).hint("choose another file, or pass that project's key"))
        }
        Ok(signed) => Ok(Coordinators::restored(signed)),
        Err(CoordinatorsFileError::Read(error)) if error.kind() == io::ErrorKind::NotFound => {
            Ok(Coordinators::new(project))
        }
        Err(error) => Err(Failure::bad_input(format!("{}: {error}", path.display()))),
    }
}

/// Groups the addresses by key, keeping their order.
fn coordinators(invites: &[Invite]) -> Result<Vec<CoordinatorAt>, Failure> {
    let mut by_key: BTreeMap<Key, Vec<String>> = BTreeMap::new();
    for invite in invites {
        let (address, key) = match invite.endpoint() {
            Endpoint::Pinned { address, key } => (address, key),
            Endpoint::Plain(_) => {
                let message = "a coordinator without TLS has no key, so it cannot be listed in the \
                    project's signed address record";
                return Err(Failure::bad_input(message));
            }
            // A coordinator that is discovered on the local network.
            LanEndpoint(_) => {
                let message = "`lan#KEY` has no address; use manyhands://HOST:PORT/#KEY";
                return Err(Failure::bad_input(message));
            }
        };
        let addresses = by_key.entry(Key(*key.as_bytes())).or_default();
        let address = address.to_string();
        if !addresses.contains(&address) {
            addresses.push(address);
        }
    }
    Ok(by_key.into_iter().map(|(key, addresses)| CoordinatorAt { key, addresses }).collect())
}
