//! `manyhands hosts`: the operator's view of all machines.

use clap::Args;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::credit::MicroCredits;
use manyhands_proto::v1;

use crate::clock;
use crate::context::Context;
use crate::failure::Failure;
use crate::listing::HostRow;
use crate::operator::Grid;
use crate::terminal::plain;

/// Hosts that were not seen for longer are left out.
const ABSENCE: Span = Span::hours(30 * 24);

/// Hosts in one question.
const PAGE: u32 = 1_000;

/// List the hosts of a coordinator
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands hosts --data /var/lib/manyhands")]
pub(crate) struct Hosts {
    #[command(flatten)]
    grid: Grid,
    /// Also list hosts that were not seen for 30 days
    #[arg(long)]
    all: bool,
    /// Print JSON, with all hosts
    #[arg(long)]
    json: bool,
}

impl Hosts {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let session = self.grid.session(context).await?;
        let mut hosts: Vec<v1::Host> = Vec::new();
        loop {
            let after = hosts.last().map_or(0, |host| host.id);
            let request = v1::HostsRequest { after, limit: PAGE };
            let page = session.admin().hosts(request).await?.into_inner().hosts;
            // Ids grow from page to page; anything else would never end.
            let grows = page.first().is_some_and(|host| host.id > after);
            if !grows {
                break;
            }
            hosts.extend(page);
        }
        if self.json {
            let rows: Vec<HostRow> = hosts.into_iter().map(HostRow::from).collect();
            return context.terminal.json(&rows);
        }
        let now = clock::now();
        let all = hosts.len();
        hosts.retain(|host| self.all || !is_gone(host, now));
        let rows: Vec<Vec<String>> = hosts.iter().map(|host| row(host, now)).collect();
        if hosts.len() < all {
            let gone = all - hosts.len();
            let why = format!("left out, because not seen for {ABSENCE}: {gone} (see --all)");
            context.terminal.note(&why);
        }
        context.terminal.table(
            &[
                "HOST",
                "NAME",
                "VOLUNTEER",
                "STATE",
                "VERSION",
                "SLOTS",
                "LEASES",
                "COMPARED",
                "CAUGHT",
                "VALID",
                "INVALID",
                "ERRORS",
                "CREDIT",
            ],
            &rows,
        )?;
        let mut errors = hosts.iter().filter_map(|host| last_error(host, now));
        errors.try_for_each(|line| context.terminal.line(&line))
    }
}

fn last_error(host: &v1::Host, now: Timestamp) -> Option<String> {
    let error = host.last_error.as_ref()?;
    let age = now.since(Timestamp(error.reported_at_ms));
    Some(format!("host {}, last error {age} ago: {}", host.id, plain(&error.message)))
}

/// Whether the host is likely never to come back.
fn is_gone(host: &v1::Host, now: Timestamp) -> bool {
    // When one that is forgotten was seen is forgotten, too.
    let seen_at = Timestamp(host.forgotten_at_ms.unwrap_or(host.seen_at_ms));
    !host.connected && now.since(seen_at) > ABSENCE
}

fn row(host: &v1::Host, now: Timestamp) -> Vec<String> {
    vec![
        host.id.to_string(),
        plain(&host.nickname),
        volunteer(host),
        state(host, now),
        version(host),
        host.capabilities.as_ref().map_or(0, |has| has.slots).to_string(),
        host.leases.to_string(),
        host.compared.to_string(),
        host.caught.to_string(),
        host.valid.to_string(),
        host.invalid.to_string(),
        (host.errors + host.expired).to_string(),
        MicroCredits(host.credit_micro).to_string(),
    ]
}

/// The name of who lends it, or else their number.
fn volunteer(host: &v1::Host) -> String {
    match plain(&host.volunteer_name) {
        name if name.is_empty() => host.volunteer.to_string(),
        name => name,
    }
}

/// Which version of this program it runs; another program says its name too.
fn version(host: &v1::Host) -> String {
    let engine = host.capabilities.as_ref().map_or("", |has| &has.engine);
    plain(engine.strip_prefix("manyhands ").unwrap_or(engine))
}

/// Whether the host gets work; if not, for how long.
fn state(host: &v1::Host, now: Timestamp) -> String {
    let retry_at = Timestamp(host.last_error.as_ref().map_or(0, |error| error.retry_at_ms));
    match (host.suspended, host.suspended_until_ms, host.connected) {
        (true, Some(until), _) => format!("suspended for {}", Timestamp(until).since(now)),
        (true, None, _) => "suspended for good".to_owned(),
        (false, _, _) if host.forgotten_at_ms.is_some() => "forgotten".to_owned(),
        (false, _, _) if host.revoked_for.is_some() => "revoked".to_owned(),
        (false, _, true) if retry_at > now => format!("retrying in {}", retry_at.since(now)),
        (false, _, true) => "connected".to_owned(),
        (false, _, false) => "away".to_owned(),
    }
}
