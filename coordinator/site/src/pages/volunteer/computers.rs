//! A volunteer's computers: what each one does, and the forms that control, rename and remove it.

use manyhands_core::base::id::{HostId, VolunteerId};
use manyhands_core::base::limits::PAGE_MAX;
use manyhands_core::host::Host;
use manyhands_core::host::volunteer::CodeKind;
use manyhands_core::internal::access::Object;
use manyhands_core::query::{self, Answer, Subject};
use manyhands_core::store::Store as _;
use manyhands_proto::identity::PublicKey;
use manyhands_proto::v1::RemoteStatus;
use manyhands_proto::v1::remote_command::Action;
use maud::{Markup, html};
use tonic::Status;

use crate::community::accounts::{self, Computer};
use crate::widgets::{credits, date_time, field, number};
use crate::{Context, PageResult, codes, layout};

/// The engine's explanation reads the open jobs, so only this many idle computers get one.
const EXPLAINED_MAX: usize = 10;

struct Row {
    host: Host,
    computer: Computer,
    /// `None` unless the computer is online and allows remote control.
    status: Option<RemoteStatus>,
    explanation: String,
}

pub(super) async fn list(cx: &Context, owner: VolunteerId) -> Result<Markup, Status> {
    let (site, grid) = (&cx.site, &cx.site.grid);
    let hosts = site.read_store(move |store| store.load_hosts_of(owner, PAGE_MAX)).await?;
    let ids: Vec<HostId> = hosts.iter().map(|host| host.id).collect();
    let online = ids.iter().copied().filter(|id| grid.is_connected(*id)).collect();
    let mut statuses = grid.remote_control().statuses(online).await?;
    let read =
        site.community.read(move |db| ids.iter().map(|id| accounts::computer(db, *id)).collect());
    let (computers, mut rows, mut explained): (Vec<_>, _, _) = (read.await?, Vec::new(), 0);
    for (host, computer) in hosts.into_iter().zip(computers) {
        let (status, mut explanation) = (statuses.remove(&host.id), String::new());
        let is_idle = status.is_none() && grid.is_connected(host.id) && host.leases.is_empty();
        if (is_idle || !host.is_active()) && explained < EXPLAINED_MAX {
            let (subject, now) = (Subject::Host(host.id), grid.engine_time());
            if let Answer::Why(text) =
                site.read_store(move |db| query::explain(db, subject, None, now)).await?
            {
                let cause = text.strip_prefix(&format!("host {} gets no work: ", host.id));
                (explanation, explained) = (cause.unwrap_or(&text).to_owned(), explained + 1);
            }
        }
        rows.push(Row { host, computer, status, explanation });
    }
    Ok(html! { @for row in &rows { (row.render(cx)) } })
}

impl Row {
    fn render(&self, cx: &Context) -> Markup {
        let Self { host, computer, .. } = self;
        let name = if computer.name.is_empty() { &host.nickname } else { &computer.name };
        let detail = self.status.as_ref().map_or(&self.explanation, |status| &status.detail);
        let (path, is_online) =
            (format!("/me/computers/{}", host.id), cx.site.grid.is_connected(host.id));
        html! { li {
            div.head { h3 { bdi { (name) } } (self.state(cx)) }
            @if !detail.is_empty() { p lang="en" { bdi { (detail) } } }
            p.faint {
                (cx.t("Credits")) ": " (credits(cx, host.credit)) " · "
                (cx.t("Cores")) ": " (host.capabilities.slots)
                @if !is_online { " · " (cx.t("Last seen")) ": " time { (date_time(host.seen_at)) } }
            }
            @if is_online && self.status.is_none() && !host.capabilities.is_browser() { p.faint {
                (cx.t("To see its state and pause it from here, run this on that computer:")) " "
                code { "manyhands worker remote on" }
            } }
            div.buttons {
                @if let Some(status) = &self.status { (controls(cx, &path, host.id, status)) }
                details { summary.button { (cx.t("More")) " …" } (self.settings(cx, &path, name)) }
            }
        } }
    }

    fn state(&self, cx: &Context) -> Markup {
        let (host, state) = (&self.host, self.status.as_ref().map(|status| status.state.as_str()));
        let leases = number(host.leases.len() as u64);
        html! { @match state {
            _ if !host.is_active() => strong.bad { (cx.t("Blocked")) },
            _ if !cx.site.grid.is_connected(host.id) => strong.faint { (cx.t("Offline")) },
            Some("computing") => strong.good { (cx.t("Computing")) },
            Some("paused") => strong { (cx.t("Paused")) },
            Some("no-work") => strong { (cx.t("No work")) },
            Some("finishing") => strong { (cx.t("Finishing")) },
            Some(_) => strong { (cx.t("Preparing")) },
            None if host.leases.is_empty() => strong { (cx.t("Online, without work")) },
            None => strong.good { (cx.format("Online, units assigned: {}", &[&leases])) },
        } }
    }

    fn settings(&self, cx: &Context, path: &str, name: &str) -> Markup {
        html! {
            form method="post" action=(path) {
                (field(cx.t("Name (only you see it)"), "label", name))
                label.check {
                    input type="checkbox" name="listed" checked[self.computer.is_listed];
                    (cx.t("List its credit, system, cores and last active day in the public \
                        statistics"))
                }
                button name="act" value="rename" { (cx.t("Save")) }
            }
            @if self.status.is_some() { form method="post" action=(path) {
                p { (cx.t("The computer finishes its units, and then stops until you start it \
                    there again.")) }
                button name="act" value="finish" { (cx.t("Finish and stop")) }
            } }
            form method="post" action=(path) {
                p { (cx.t("Removing a computer cannot be undone. You keep its credit. Your link \
                    and your recovery code are revoked, since that computer may have them.")) }
                p { (cx.t("It gets no more work. To stop it at once, or to let it join again, run \
                    “manyhands worker erase” on it.")) }
                label.check {
                    input type="checkbox" name="sure" required; (cx.t("Yes, remove this computer"))
                }
                button.grave name="act" value="remove" { (cx.t("Remove")) }
            }
        }
    }
}

fn controls(cx: &Context, path: &str, host: HostId, status: &RemoteStatus) -> Markup {
    let (action, label) = match status.can_resume {
        true => ("resume", cx.t("Resume")),
        false if status.state == "finishing" => return html! {},
        false => ("pause", cx.t("Pause")),
    };
    html! { form #{ "control-" (host.0) } method="post" action=(path) {
        button name="act" value=(action) { (label) }
    } }
}

pub(crate) async fn update(cx: &Context) -> PageResult {
    let (owner, id) = (cx.require_volunteer()?, HostId(cx.id("host")?));
    let rows = cx.site.read_store(move |store| Ok((store.host(id)?, store.hosts_of(owner, 2)?)));
    let (host, all) = rows.await?;
    let host = host.filter(|host| !host.is_forgotten()).ok_or_else(|| cx.not_found())?;
    cx.check(Object::Account(host.owner())).map_err(|_forbidden| cx.not_found())?;
    match cx.field("act") {
        "pause" => send(cx, id, Action::Pause).await?,
        "resume" => send(cx, id, Action::Resume).await?,
        "finish" => send(cx, id, Action::Finish).await?,
        "rename" => {
            let computer =
                Computer { name: cx.line("label")?, is_listed: !cx.field("listed").is_empty() };
            cx.site.community.write(move |db| accounts::set_computer(db, id, &computer)).await?;
        }
        "remove" if !cx.field("sure").is_empty() => return remove(cx, &host, all.len()).await,
        _ => return Err(cx.not_found()),
    }
    Ok(layout::redirect_after_post("/me"))
}

async fn send(cx: &Context, host: HostId, action: Action) -> Result<(), Status> {
    let grid = &cx.site.grid;
    if grid.is_connected(host) && grid.remote_control().send(host, action).await? {
        return Ok(());
    }
    Err(Status::failed_precondition(
        cx.t("This computer is offline, or does not allow remote control."),
    ))
}

/// Erasing the last host would erase the account, so only `manyhands worker erase` does that.
async fn remove(cx: &Context, host: &Host, host_count: usize) -> PageResult {
    if host_count < 2 {
        return Err(Status::failed_precondition(
            cx.t("This is your only computer. To erase your \
            account, run “manyhands worker erase” on it."),
        ));
    }
    for kind in [CodeKind::Link, CodeKind::Recovery] {
        codes::revoke(cx, kind).await?;
    }
    let key = PublicKey::from_bytes(host.key.as_bytes());
    let key = key.map_err(|error| Status::internal(error.to_string()))?;
    cx.site.grid.erase_host(key).await?;
    Ok(layout::redirect_after_post(if key == cx.key()? { "/login" } else { "/me" }))
}
