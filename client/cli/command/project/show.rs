//! `manyhands project show`: verify and print a record of coordinators.

use std::path::PathBuf;

use clap::Args;
use manyhands_console::clock;
use manyhands_console::failure::Failure;
use manyhands_core::base::key::Key;
use manyhands_core::base::time::Timestamp;
use manyhands_core::peer::{CoordinatorAt, SignedCoordinators};
use manyhands_proto::document::coordinators::read_file;
use manyhands_proto::identity::PublicKey;

use crate::context::Context;

/// Verify a file from `manyhands project sign`, and show the coordinators that it lists
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands project show record")]
pub(crate) struct Show {
    /// The record file
    record: PathBuf,
}

impl Show {
    pub(super) fn run(self, context: &Context) -> Result<(), Failure> {
        let signed = read_file(&self.record)
            .map_err(|error| Failure::bad_input(format!("{}: {error}", self.record.display())))?;
        print(context, &signed, clock::now())
    }
}

pub(super) fn print(
    context: &Context,
    signed: &SignedCoordinators,
    now: Timestamp,
) -> Result<(), Failure> {
    let record = &signed.record;
    let end = record.expires_at();
    let validity = if now <= end {
        format!("valid for {}", end.since(now))
    } else {
        format!("expired {} ago", now.since(end))
    };
    let project = key_text(record.project());
    let terminal = context.terminal;
    terminal.line(&format!("project {project}, record {}, {validity}", record.seq()))?;
    let row = |CoordinatorAt { key, addresses }: &CoordinatorAt| {
        vec![key_text(key), addresses.join(", ")]
    };
    let rows: Vec<Vec<String>> = record.coordinators().iter().map(row).collect();
    terminal.table(&["COORDINATOR", "ADDRESSES"], &rows)
}

fn key_text(key: &Key) -> String {
    let key = PublicKey::from_bytes(key.as_bytes());
    key.map_or_else(|error| error.to_string(), |key| key.to_string())
}
