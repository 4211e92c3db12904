//! `manyhands why`: explain the state of a job, a unit or a host.

use clap::Args;
use manyhands::session::Session;
use manyhands_console::failure::Failure;
use manyhands_console::terminal::plain;
use manyhands_core::base::id::UnitId;
use manyhands_core::internal::inspect::{last_line, printable, split_error};
use manyhands_core::query::Subject;
use manyhands_proto::v1;

use crate::context::Context;
use crate::operator::GridArgs;

/// Explain why a job or a unit is waiting, or why a host has no work
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands why 3/17")]
pub(crate) struct Why {
    /// A job (3), a unit (3/17) or a host (host 5)
    #[arg(required = true, num_args = 1..=2)]
    subject: Vec<String>,
    /// Print JSON
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    grid: GridArgs,
}

fn parse(text: &str) -> Result<Subject, &'static str> {
    let (kind, id) = text.split_once([' ', ':']).unwrap_or(("", text));
    let subject = match kind {
        "host" => id.parse().map(Subject::Host),
        "unit" => id.parse().map(Subject::Unit),
        "job" => id.parse().map(Subject::Job),
        "" if id.contains('/') => id.parse().map(Subject::Unit),
        "" => id.parse().map(Subject::Job),
        _ => return Err(USAGE),
    };
    // The id parsers' errors would mention only one of the three forms.
    subject.or(Err(USAGE))
}

const USAGE: &str = "expected a job such as `3`, a unit such as `3/17`, or a host such as `host 5`";

impl Why {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let subject = parse(&self.subject.join(" ")).map_err(Failure::bad_input)?;
        if matches!(subject, Subject::Host(_)) && self.grid == GridArgs::default() {
            let hint = "as a volunteer, run `manyhands worker status`; as an operator, pass --data";
            self.grid.address(context).map_err(|failure| failure.hint(hint))?;
        }
        let session = self.grid.session(context).await?;
        let reply = session.jobs().why(v1::WhyRequest::from(subject)).await?.into_inner();
        if self.json {
            return context.terminal.json(&serde_json::json!({ "explanation": reply.sentence }));
        }
        context.terminal.line(&printable_sentence(&reply.sentence))?;
        if let Subject::Unit(unit) = subject {
            note_logs(context, &session, unit, &reply.sentence).await;
        }
        Ok(())
    }
}

/// Cleans the quoted log separately, because a line that it redraws would replace the sentence.
fn printable_sentence(sentence: &str) -> String {
    let log = split_error(sentence).1;
    let start = sentence.strip_suffix(log).unwrap_or(sentence);
    let separator = if log.is_empty() { "" } else { &start[start.trim_end().len()..] };
    format!("{}{separator}{}", printable(start.trim_end()), printable(log))
}

/// Quotes a unit's last line, if the caller may read it and `sentence` lacks it.
async fn note_logs(
    context: &Context,
    session: &Session,
    unit: UnitId,
    sentence: &str,
) -> Option<()> {
    let details = session.units().get(v1::UnitRef::from(unit)).await.ok()?.into_inner();
    let logs = details.record?.logs?;
    let line = last_line(&logs.stderr).or_else(|| last_line(&logs.stdout))?;
    let line = plain(&printable(Some(line).filter(|it| !sentence.contains(it))?));
    context.terminal.note(&format!("`manyhands logs {unit}` ends with: {line}"));
    Some(())
}

#[cfg(test)]
mod tests {
    use manyhands_core::base::id::{HostId, JobId};

    use super::*;

    #[test]
    fn jobs_units_and_hosts_are_parsed() {
        assert_eq!(parse("3"), Ok(Subject::Job(JobId(3))));
        assert_eq!(parse("3/17"), Ok(Subject::Unit(JobId(3).unit(17))));
        for text in ["host:5", "host 5"] {
            assert_eq!(parse(text), Ok(Subject::Host(HostId(5))));
        }
        assert_eq!(parse("job 3"), Ok(Subject::Job(JobId(3))));
        assert_eq!(parse("unit 3/17"), Ok(Subject::Unit(JobId(3).unit(17))));
        for text in ["", "host:", "host", "3/", "x/1", "-1", "unit 3", "worker 3", "3 4"] {
            assert!(parse(text).is_err(), "{text}");
        }
    }
}
