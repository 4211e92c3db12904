//! `manyhands scientists`: list a grid's scientists for its operator.

use clap::Args;
use manyhands::session::Session;
use manyhands_console::failure::Failure;
use manyhands_console::listing::{self, ScientistRow};
use manyhands_console::terminal::plain;
use manyhands_core::base::size::Size;
use manyhands_proto::v1;

use crate::context::Context;
use crate::operator::GridArgs;

const PAGE_SIZE: u32 = 1_000;

/// List the scientists of a grid, with their roles, usage and quotas
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands scientists --data /var/lib/manyhands-coordinator")]
pub(crate) struct Scientists {
    #[command(flatten)]
    grid: GridArgs,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

impl Scientists {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let session = self.grid.session(context).await?;
        let scientists = list(&session).await?;
        if self.json {
            let rows: Vec<ScientistRow> = scientists.into_iter().map(ScientistRow::from).collect();
            return context.terminal.json(&rows);
        }
        let headers = ["NAME", "KEY", "ROLE", "SHARE", "OPEN JOBS", "ACTIVE UNITS", "STORED"];
        let rows: Vec<Vec<String>> = scientists.iter().map(row).collect();
        context.terminal.table(&headers, &rows)
    }
}

pub(crate) async fn list(session: &Session) -> Result<Vec<v1::Scientist>, Failure> {
    let mut scientists: Vec<v1::Scientist> = Vec::new();
    loop {
        let after = scientists.last().map(|last| last.key.clone()).unwrap_or_default();
        let request = v1::ScientistsRequest { after: after.clone(), limit: PAGE_SIZE };
        let page = session.admin().scientists(request).await?.into_inner().scientists;
        // Stop unless the keys increase, so that a faulty coordinator cannot cause an endless loop.
        let advances = page.first().is_some_and(|first| first.key > after);
        if !advances {
            return Ok(scientists);
        }
        scientists.extend(page);
    }
}

fn row(scientist: &v1::Scientist) -> Vec<String> {
    let [share, jobs, units, stored] = usage(scientist);
    let key = listing::short_key(&scientist.key);
    vec![plain(&scientist.name), key, role(scientist), share, jobs, units, stored]
}

/// The `ROLE` column: an administrative role, `scientist` or `revoked`.
pub(super) fn role(scientist: &v1::Scientist) -> String {
    let role = listing::admin_role(scientist.admin_role()).unwrap_or("scientist");
    let role = if scientist.revoked_at_ms.is_some() { "revoked" } else { role };
    role.to_owned()
}

/// Formats the share, open jobs, active units and stored bytes, each with its quota if any.
pub(crate) fn usage(scientist: &v1::Scientist) -> [String; 4] {
    let quota = scientist.quota();
    let with_quota = |used: String, max: Option<String>| match max {
        Some(max) => format!("{used} of {max}"),
        None => used,
    };
    [
        quota.share.to_string(),
        with_quota(scientist.jobs_open.to_string(), quota.jobs_max.map(|max| max.to_string())),
        with_quota(scientist.units_begun.to_string(), quota.units_max.map(|max| max.to_string())),
        with_quota(
            Size(scientist.stored_bytes).to_string(),
            quota.stored_bytes_max.map(|max| Size(max).to_string()),
        ),
    ]
}
