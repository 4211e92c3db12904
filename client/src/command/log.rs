//! `manyhands log`: what was decided by those who run the grid.

use clap::Args;
use manyhands_core::base::time::Timestamp;
use manyhands_proto::v1;

use crate::clock;
use crate::context::Context;
use crate::failure::Failure;
use crate::listing::{ActRow, short_key};
use crate::operator::Grid;
use crate::terminal::plain;

/// Acts in one question.
const PAGE: u32 = 1_000;

/// Show who decided what about the grid
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands log --last 100 --data /var/lib/manyhands")]
pub(crate) struct Log {
    /// How many decisions to show, the newest first
    #[arg(long, value_name = "N", default_value_t = 50)]
    last: u32,
    #[command(flatten)]
    grid: Grid,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

impl Log {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let session = self.grid.session(context).await?;
        let wanted = usize::try_from(self.last).unwrap_or(usize::MAX);
        let mut acts: Vec<v1::Act> = Vec::new();
        while acts.len() < wanted {
            let before = acts.last().map_or(0, |act| act.number);
            let page = session.admin().acts(v1::ActsRequest { before, limit: PAGE }).await?;
            let page = page.into_inner().acts;
            // Numbers fall from page to page; anything else would never end.
            let falls = page.first().is_some_and(|act| before == 0 || act.number < before);
            if !falls {
                break;
            }
            acts.extend(page);
        }
        acts.truncate(wanted);
        if self.json {
            let rows: Vec<ActRow> = acts.into_iter().map(ActRow::from).collect();
            return context.terminal.json(&rows);
        }
        let now = clock::now();
        let rows: Vec<Vec<String>> = acts.iter().map(|act| row(act, now)).collect();
        context.terminal.table(&["WHEN", "WHO", "WHAT", "ABOUT"], &rows)
    }
}

fn row(act: &v1::Act, now: Timestamp) -> Vec<String> {
    let when = format!("{} ago", now.since(Timestamp(act.at_ms)));
    vec![when, person(act.by.as_ref()), plain(&act.what), person(act.scientist.as_ref())]
}

/// A name, and the beginning of the key, since anybody may call themselves so.
fn person(person: Option<&v1::Person>) -> String {
    let named = |it: &v1::Person| format!("{} ({})", plain(&it.name), short_key(&it.key));
    person.map(named).unwrap_or_default()
}
