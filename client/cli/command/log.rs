//! `manyhands log`: show the audit log of operators' actions.

use clap::Args;
use manyhands_console::clock;
use manyhands_console::failure::Failure;
use manyhands_console::listing::{AuditLogRow, short_key};
use manyhands_console::terminal::plain;
use manyhands_core::base::time::Timestamp;
use manyhands_proto::internal::WireAuditLogEntry;
use manyhands_proto::v1;

use crate::context::Context;
use crate::operator::GridArgs;

const PAGE_SIZE: u32 = 1_000;

/// Show the audit log
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands log --last 100 --data /var/lib/manyhands-coordinator")]
pub(crate) struct Log {
    /// Number of entries to show, newest first
    #[arg(long, value_name = "N", default_value_t = 50)]
    last: u32,
    #[command(flatten)]
    grid: GridArgs,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

impl Log {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let session = self.grid.session(context).await?;
        let limit = usize::try_from(self.last).unwrap_or(usize::MAX);
        let mut entries: Vec<WireAuditLogEntry> = Vec::new();
        while entries.len() < limit {
            let before = entries.last().map_or(0, |entry| entry.number);
            let page = session.admin().acts(v1::ActsRequest { before, limit: PAGE_SIZE }).await?;
            let page = page.into_inner().acts;
            // Stop unless the numbers decrease, so a faulty coordinator cannot cause a loop.
            let advances = page.first().is_some_and(|entry| before == 0 || entry.number < before);
            if !advances {
                break;
            }
            entries.extend(page);
        }
        entries.truncate(limit);
        if self.json {
            let rows: Vec<AuditLogRow> = entries.into_iter().map(AuditLogRow::from).collect();
            return context.terminal.json(&rows);
        }
        let now = clock::now();
        let rows: Vec<Vec<String>> = entries.iter().map(|entry| row(entry, now)).collect();
        context.terminal.table(&["WHEN", "BY", "ACTION", "SCIENTIST"], &rows)
    }
}

fn row(entry: &WireAuditLogEntry, now: Timestamp) -> Vec<String> {
    let age = format!("{} ago", now.since(Timestamp(entry.at_ms)));
    vec![age, person(entry.by.as_ref()), plain(&entry.what), person(entry.scientist.as_ref())]
}

/// Formats a name with a key prefix, because names are not unique.
fn person(person: Option<&v1::Person>) -> String {
    let format = |it: &v1::Person| format!("{} ({})", plain(&it.name), short_key(&it.key));
    person.map(format).unwrap_or_default()
}
