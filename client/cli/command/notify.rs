//! `manyhands notify`: choose where the notices about a job go.

use clap::Args;
use manyhands::session::Session;
use manyhands_console::failure::Failure;
use manyhands_console::terminal::plain;
use manyhands_proto::v1;
use manyhands_proto::v1::notification_list::Destination;

use crate::context::Context;
use crate::operator::GridArgs;
use crate::parse::parse_value;

/// Be told when a job ends, starts failing or stalls
///
/// A destination is a webhook's URL, as Slack, Matrix and ntfy give them, or an e-mail address. The
/// grid's operator must allow it. Without one, this lists the job's destinations. They are removed
/// once the notice of the job's end is delivered.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands notify 3 ada@example.org")]
pub(crate) struct Notify {
    /// The job's number
    #[arg(value_parser = parse_value::<u64>)]
    job: u64,
    /// The destinations to add
    #[arg(value_name = "DESTINATION")]
    destinations: Vec<String>,
    /// Remove these destinations instead, or all if none is named
    #[arg(long)]
    off: bool,
    /// Print JSON
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    grid: GridArgs,
}

/// The option of the commands that start or restart a job.
#[derive(Debug, Args)]
pub(super) struct NotifyArgs {
    /// Tell this webhook or e-mail address when the job ends, starts failing or stalls; can be
    /// repeated
    #[arg(long, value_name = "DESTINATION", env = "MANYHANDS_NOTIFY", hide_env_values = true)]
    notify: Vec<String>,
}

impl Notify {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let (Self { job, destinations, off, json, grid }, terminal) = (self, context.terminal);
        let remove_all = off && destinations.is_empty();
        let (add, remove) =
            if off { (Vec::new(), destinations) } else { (destinations, Vec::new()) };
        let request = v1::ChangeNotificationsRequest { job, add, remove, remove_all };
        let reply = grid.session(context).await?.notifications().change(request).await?;
        let destinations = reply.into_inner().destinations;
        if json {
            let row = |Destination { address, error }| {
                let error = Some(error).filter(|it| !it.is_empty());
                serde_json::json!({ "destination": address, "error": error })
            };
            return terminal.json(&destinations.into_iter().map(row).collect::<Vec<_>>());
        }
        if destinations.is_empty() {
            return terminal.line(&format!("no notices about job {job} will be sent"));
        }
        for Destination { address, error } in destinations {
            let problem =
                if error.is_empty() { error } else { format!(" (retrying after: {error})") };
            terminal.line(&plain(&format!("notices about job {job} go to {address}{problem}")))?;
        }
        Ok(())
    }
}

impl NotifyArgs {
    /// The job is already running, so a failure is only a warning.
    pub(super) async fn apply(&self, context: &Context, session: &Session, job: u64) {
        let add: Vec<String> =
            self.notify.iter().filter(|it| !it.trim().is_empty()).cloned().collect();
        if add.is_empty() {
            return;
        }
        let request = v1::ChangeNotificationsRequest { job, add, ..Default::default() };
        if let Err(status) = session.notifications().change(request).await {
            let cause = plain(Failure::from(status).message());
            context
                .terminal
                .note(&format!("warning: you will not be told about job {job}: {cause}"));
        }
    }
}
