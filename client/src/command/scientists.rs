//! `manyhands scientists`: the operator's view of who submits jobs.

use clap::Args;
use manyhands::session::Session;
use manyhands_core::base::size::Size;
use manyhands_proto::v1;

use crate::context::Context;
use crate::failure::Failure;
use crate::listing::{self, ScientistRow};
use crate::operator::Grid;
use crate::terminal::plain;

/// Scientists in one question.
const PAGE: u32 = 1_000;

/// List the scientists of a coordinator, and who helps to run it
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands scientists --data /var/lib/manyhands")]
pub(crate) struct Scientists {
    #[command(flatten)]
    grid: Grid,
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
        let heads = ["NAME", "KEY", "ROLE", "SHARE", "OPEN JOBS", "UNITS UNDER WAY", "STORED"];
        let rows: Vec<Vec<String>> = scientists.iter().map(row).collect();
        context.terminal.table(&heads, &rows)
    }
}

/// All scientists.
pub(crate) async fn list(session: &Session) -> Result<Vec<v1::Scientist>, Failure> {
    let mut scientists: Vec<v1::Scientist> = Vec::new();
    loop {
        let after = scientists.last().map(|last| last.key.clone()).unwrap_or_default();
        let request = v1::ScientistsRequest { after: after.clone(), limit: PAGE };
        let page = session.admin().scientists(request).await?.into_inner().scientists;
        // Keys grow from page to page; anything else would never end.
        let grows = page.first().is_some_and(|first| first.key > after);
        if !grows {
            return Ok(scientists);
        }
        scientists.extend(page);
    }
}

fn row(scientist: &v1::Scientist) -> Vec<String> {
    let [share, jobs, units, stored] = figures(scientist);
    let key = listing::short_key(&scientist.key);
    vec![plain(&scientist.name), key, role(scientist), share, jobs, units, stored]
}

/// Whether they may submit jobs, or help to run the grid.
pub(super) fn role(scientist: &v1::Scientist) -> String {
    let role = listing::rank(scientist.rank()).unwrap_or("scientist");
    let role = if scientist.revoked_at_ms.is_some() { "revoked" } else { role };
    role.to_owned()
}

/// Share, open jobs, units under way and stored bytes, each with its bound if there is one.
pub(crate) fn figures(scientist: &v1::Scientist) -> [String; 4] {
    let terms = scientist.terms.unwrap_or_default();
    let bounded = |has: String, max: Option<String>| match max {
        Some(max) => format!("{has} of {max}"),
        None => has,
    };
    [
        terms.share.to_string(),
        bounded(scientist.jobs_open.to_string(), terms.jobs_max.map(|max| max.to_string())),
        bounded(scientist.units_begun.to_string(), terms.units_max.map(|max| max.to_string())),
        bounded(
            Size(scientist.stored_bytes).to_string(),
            terms.stored_bytes_max.map(|max| Size(max).to_string()),
        ),
    ]
}
