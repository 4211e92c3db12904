//! `manyhands worker doctor`: checks the machine's isolation and the worker's prerequisites.

use std::ffi::OsString;
use std::path::PathBuf;

use clap::Args;
use manyhands_console::failure::Failure;
use manyhands_console::secret::secret_parser;
use manyhands_console::terminal::{Style, plain};
use manyhands_proto::invite::Invite;
use manyhands_worker::config::RawProject;
use manyhands_worker::doctor::{self, Finding};
use manyhands_worker::internal::{examine_native, examine_tier};
use serde::Serialize;

use super::settings;
use crate::context::Context;

/// Check this machine's isolation and the worker's prerequisites
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands worker doctor --config worker.toml\n\n\
    The exit code is 1 if a check fails.")]
pub(crate) struct Doctor {
    /// An invite, to check that its coordinator is reachable
    #[arg(long, value_name = "INVITE", value_parser = secret_parser::<Invite>())]
    join: Option<Invite>,
    /// The settings file
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// The worker's data folder [default: the folder that `manyhands worker` uses]
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// Fail if this machine cannot run native jobs, even if its settings allow none
    #[arg(long)]
    native: bool,
    /// Print JSON
    #[arg(long)]
    json: bool,
    /// A space-separated command to start each process that runs programs
    #[arg(long, value_name = "COMMAND", value_delimiter = ' ', hide = true)]
    slot_command: Vec<OsString>,
}

/// A finding, as `--json` prints it.
#[derive(Debug, Serialize)]
struct Row {
    name: String,
    ok: bool,
    detail: String,
}

impl Doctor {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let raw = settings::read_config(self.config.as_deref())?;
        settings::apply_proxy(&raw);
        let data_dir = settings::data_dir(self.data, &raw, context)?;
        let slots = settings::slot_program(&self.slot_command)?;
        let invites = self.join.map_or_else(|| raw.invites(), |invite| vec![invite]);
        let priority = raw.priority.unwrap_or_default();
        let mut findings = doctor::examine(slots.clone(), priority, &data_dir, &invites).await;
        let in_folder =
            settings::read_folder_settings(&data_dir).ok().filter(|_| self.config.is_none());
        let raw = in_folder.unwrap_or(raw);
        if raw.optimising_tier == Some(true) {
            findings.push(examine_tier(&findings));
        }
        let allows_native = |project: &RawProject| project.native.is_some();
        let has_opted_in = self.native || raw.project.iter().any(allows_native);
        if has_opted_in || cfg!(target_os = "linux") {
            findings.push(examine_native(slots, has_opted_in).await);
        }
        let total = findings.len();
        let failed = findings.iter().filter(|finding| !finding.has_passed()).count();
        if self.json {
            let row = |Finding { name, is_well: ok, detail }| Row { name, ok, detail };
            context.terminal.json(&findings.into_iter().map(row).collect::<Vec<_>>())?;
        } else {
            for finding in &findings {
                context.terminal.line(&line(finding, context))?;
            }
        }
        if failed > 0 {
            return Err(Failure::failed(format!("{failed} of {total} checks failed")));
        }
        Ok(())
    }
}

fn line(finding: &Finding, context: &Context) -> String {
    let (style, marker) =
        if finding.has_passed() { (Style::Good, "ok") } else { (Style::Bad, "!!") };
    let marker = style.paint(marker, context.terminal);
    // The JSON output calls isolation checks "wall: …", because scripts match that prefix.
    let name = plain(&finding.name).replacen("wall: ", "isolation: ", 1);
    format!("{marker}  {name:<23}  {}", plain(&finding.detail))
}
