//! `manyhands hosts`: list a grid's hosts for its operator.

use clap::Args;
use manyhands_console::clock;
use manyhands_console::failure::Failure;
use manyhands_console::listing::HostRow;
use manyhands_console::terminal::plain;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::credit::MicroCredits;
use manyhands_proto::v1;

use crate::context::Context;
use crate::operator::GridArgs;

/// Hosts that have been offline for longer are hidden by default.
const INACTIVE_AFTER: Span = Span::hours(30 * 24);

const PAGE_SIZE: u32 = 1_000;

/// List the hosts of a grid
///
/// SLOTS     replicas that the host can run at the same time
/// LEASES    replicas that it currently holds
/// COMPARED  its results that matched a verified result, since it joined or last returned a
///           wrong result; a job with a `confidence` trusts a host only after enough of these
/// CAUGHT    times that it was caught returning a wrong result
/// VALID     its results that agreed with the accepted result
/// INVALID   its results that disagreed with the accepted result
/// ERRORS    replicas that failed because of the host, or whose lease expired
#[derive(Debug, Args)]
#[command(verbatim_doc_comment)]
#[command(after_help = "Example: manyhands hosts --data /var/lib/manyhands-coordinator")]
pub(crate) struct Hosts {
    #[command(flatten)]
    grid: GridArgs,
    /// Also list hosts that have been offline for more than 30 days
    #[arg(long)]
    all: bool,
    /// Print JSON, including offline hosts
    #[arg(long)]
    json: bool,
}

impl Hosts {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let session = self.grid.session(context).await?;
        let mut hosts: Vec<v1::Host> = Vec::new();
        loop {
            let after = hosts.last().map_or(0, |host| host.id);
            let request = v1::HostsRequest { after, limit: PAGE_SIZE };
            let page = session.admin().hosts(request).await?.into_inner().hosts;
            // Stop unless the ids increase, so that a faulty coordinator cannot cause an endless
            // loop.
            let advances = page.first().is_some_and(|host| host.id > after);
            if !advances {
                break;
            }
            hosts.extend(page);
        }
        if self.json {
            let rows: Vec<HostRow> = hosts.into_iter().map(HostRow::from).collect();
            return context.terminal.json(&rows);
        }
        let now = clock::now();
        let total = hosts.len();
        hosts.retain(|host| self.all || !is_inactive(host, now));
        let rows: Vec<Vec<String>> = hosts.iter().map(|host| row(host, now)).collect();
        if hosts.len() < total {
            let hidden = total - hosts.len();
            let message =
                format!("hosts offline for over {INACTIVE_AFTER}, not shown: {hidden} (see --all)");
            context.terminal.note(&message);
        }
        let headers = "HOST NAME VOLUNTEER STATE VERSION SLOTS LEASES COMPARED CAUGHT VALID \
            INVALID ERRORS CREDIT GROUP";
        context.terminal.table(&Vec::from_iter(headers.split(' ')), &rows)?;
        let mut errors = hosts.iter().filter_map(|host| last_error(host, now));
        errors.try_for_each(|line| context.terminal.line(&line))
    }
}

fn last_error(host: &v1::Host, now: Timestamp) -> Option<String> {
    let error = host.last_error.as_ref()?;
    let age = now.since(Timestamp(error.reported_at_ms));
    Some(format!("host {}, last error {age} ago: {}", host.id, plain(&error.message)))
}

fn is_inactive(host: &v1::Host, now: Timestamp) -> bool {
    // An erased host has no last-seen time, so use the time of erasure.
    let seen_at = Timestamp(host.forgotten_at_ms.unwrap_or(host.seen_at_ms));
    !host.connected && now.since(seen_at) > INACTIVE_AFTER
}

fn row(host: &v1::Host, now: Timestamp) -> Vec<String> {
    vec![
        host.id.to_string(),
        plain(&host.nickname),
        volunteer(host),
        state(host, now),
        version(host),
        host.capabilities.as_ref().map_or(0, |capabilities| capabilities.slots).to_string(),
        host.leases.to_string(),
        host.compared.to_string(),
        host.caught.to_string(), // results that were proven wrong
        host.valid.to_string(),
        host.invalid.to_string(),
        (host.errors + host.expired).to_string(),
        MicroCredits(host.credit_micro).to_string(),
        plain(&host.group),
    ]
}

/// The volunteer's name, or else their number.
fn volunteer(host: &v1::Host) -> String {
    match plain(&host.volunteer_name) {
        name if name.is_empty() => host.volunteer.to_string(),
        name => name,
    }
}

/// The worker's version. Workers other than `manyhands` also show their name.
fn version(host: &v1::Host) -> String {
    let engine = host.capabilities.as_ref().map_or("", |capabilities| &capabilities.engine);
    plain(engine.strip_prefix("manyhands ").unwrap_or(engine))
}

/// The host's state, with the remaining time of a suspension or backoff.
fn state(host: &v1::Host, now: Timestamp) -> String {
    let retry_at = Timestamp(host.last_error.as_ref().map_or(0, |error| error.retry_at_ms));
    match (host.suspended, host.suspended_until_ms, host.connected) {
        (true, Some(until), _) => format!("suspended for {}", Timestamp(until).since(now)),
        (true, None, _) => "suspended permanently".to_owned(),
        (false, _, _) if host.forgotten_at_ms.is_some() => "erased".to_owned(),
        (false, _, _) if host.revoked_for.is_some() => "revoked".to_owned(),
        (false, _, _) if host.removed_until_ms.is_some() => "removed".to_owned(),
        (false, _, _) if host.awaits_approval => "awaits approval".to_owned(),
        (false, _, true) if retry_at > now => format!("retrying in {}", retry_at.since(now)),
        (false, _, true) => "connected".to_owned(),
        (false, _, false) => "offline".to_owned(),
    }
}
