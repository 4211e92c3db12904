//! A volunteer's computers: what each one does, and the forms that control, rename and remove it.

use manyhands_core::base::id::HostId;
use manyhands_core::base::limits::PAGE_MAX;
use manyhands_core::host::Host;
use manyhands_core::host::volunteer::Volunteer;
use manyhands_core::internal::access::{Object, rules};
use manyhands_core::internal::{AccountAction, PendingChange};
use manyhands_core::query::{self, Answer, Subject};
use manyhands_core::store::Store as _;
use manyhands_proto::identity::PublicKey;
use manyhands_proto::v1::RemoteStatus;
use manyhands_proto::v1::remote_command::Action;
use maud::{Markup, html};
use tonic::Status;

use super::account;
use crate::community::accounts::{self, Computer};
use crate::widgets::{computing_time, date_time, day, field, number};
use crate::{Context, PageResult, codes, layout};

/// The engine's explanation reads the open jobs, so only this many idle computers get one.
const EXPLAINED_MAX: usize = 10;

struct Row<'a> {
    owner: &'a Volunteer,
    host: Host,
    computer: Computer,
    /// `None` unless the computer is online and allows remote control.
    status: Option<RemoteStatus>,
    explanation: String,
    name: String,
}

pub(super) async fn list(cx: &Context, owner: &Volunteer) -> Result<Markup, Status> {
    let id = owner.id;
    let (site, grid) = (&cx.site, &cx.site.grid);
    let hosts = site.read_store(move |store| store.load_hosts_of(id, PAGE_MAX)).await?;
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
        let name = name(cx, &host, &computer, &rows);
        rows.push(Row { owner, host, computer, status, explanation, name });
    }
    Ok(html! { @for row in &rows { (row.render(cx)) } })
}

/// The name that its owner chose, or a description, numbered if an `earlier` one is the same.
fn name(cx: &Context, host: &Host, computer: &Computer, earlier: &[Row<'_>]) -> String {
    let key =
        PublicKey::from_bytes(host.key.as_bytes()).map(|key| format!("-{:.8}", key.to_string()));
    if !computer.name.is_empty() {
        return computer.name.clone();
    }
    let is_generated = key.is_ok_and(|suffix| host.nickname.ends_with(&suffix));
    if !is_generated && !host.capabilities.is_browser() {
        return host.nickname.clone();
    }
    let kind = match host.capabilities.os.as_str() {
        _ if host.capabilities.is_browser() => cx.t("Browser tab"),
        "linux" => cx.t("Linux computer"),
        "macos" => "Mac",
        "windows" => cx.t("Windows PC"),
        _ => cx.t("Computer"),
    };
    match earlier.iter().filter(|row| row.name.starts_with(kind)).count() {
        0 => kind.to_owned(),
        count => format!("{kind} {}", count + 1),
    }
}

impl Row<'_> {
    fn render(&self, cx: &Context) -> Markup {
        let Self { host, name, .. } = self;
        let detail = self.status.as_ref().map_or(&self.explanation, |status| &status.detail);
        let (path, is_online) =
            (format!("/me/computers/{}", host.id), cx.site.grid.is_connected(host.id));
        let may_control = cx.may_use(rules::MANAGE_ACCOUNT, object(host, self.owner));
        html! { li {
            div.head { h3 { bdi { (name) } } (self.state(cx)) }
            @if is_current(cx, host) { p.faint { (cx.t("You signed in from this computer.")) } }
            @if !detail.is_empty() { p lang="en" { bdi { (detail) } } }
            p.faint {
                (cx.t("Verified computing time")) ": " (computing_time(cx, host.credit)) " · "
                (cx.t("Cores")) ": " (host.capabilities.slots) " · "
                (cx.t("Added")) ": " time { (day(host.enrolled_at)) }
                @if !is_online { " · " (cx.t("Last seen")) ": " time { (date_time(host.seen_at)) } }
            }
            (self.pending(cx, &path))
            @let is_worker = !host.capabilities.is_browser();
            @if may_control && is_online && self.status.is_none() && is_worker { p.faint {
                (cx.t("To see its state and pause it from here, run this on that computer:")) " "
                code { "manyhands worker remote on" }
            } }
            @if may_control { div.buttons {
                @if let Some(status) = &self.status { (controls(cx, &path, host.id, status)) }
                details { summary.button { (cx.t("More")) " …" } (self.settings(cx, &path, name)) }
            } }
        } }
    }

    /// Its removal or the merge that it asked for, with the form that undoes that.
    fn pending(&self, cx: &Context, path: &str) -> Markup {
        let Some(PendingChange { due_at, merge_into }) = self.host.pending() else {
            return html! {};
        };
        html! { form method="post" action=(path) {
            @if let Some(other) = merge_into {
                p.sentence { (cx.format("This computer asked to merge your account into that of \
                    volunteer {}, after {}.", &[&other.to_string(), &date_time(due_at)])) }
            } @else {
                (codes::recovery_field(cx, self.owner))
            }
            button name="act" value="undo" { (cx.t("Undo")) }
        } }
    }

    fn state(&self, cx: &Context) -> Markup {
        let (host, state) = (&self.host, self.status.as_ref().map(|status| status.state.as_str()));
        let leases = number(host.leases.len() as u64);
        html! { @match state {
            _ if host.is_removed() => strong.bad { (cx.t("Removed")) },
            _ if host.awaits_approval() => strong { (cx.t("Awaits approval")) },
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
                p { (cx.t("The computer gets no more work, and you keep its credit. It is erased \
                    at once if it is this one, or if you enter a recovery code that is a week old. \
                    Otherwise you can undo this for seven days.")) }
                p { (cx.t("If it joined with your recovery code, it may still have that: create a \
                    new one. To let it join again, run “manyhands worker erase” on it."))
                    " " (other_projects_note(cx)) }
                @if !is_current(cx, &self.host) { (codes::recovery_field(cx, self.owner)) }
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
    let owner = account::volunteer(cx).await?;
    let (account, id) = (owner.id, HostId(cx.id("host")?));
    let rows = cx.site.read_store(move |store| Ok((store.host(id)?, store.hosts_of(account, 2)?)));
    let (host, all) = rows.await?;
    let host = host.filter(|host| !host.is_forgotten()).ok_or_else(|| cx.not_found())?;
    cx.check(object(&host, &owner)).map_err(|_forbidden| cx.not_found())?;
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
        "undo" => codes::change_account(cx, AccountAction::Undo(id)).await?,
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

fn other_projects_note(cx: &Context) -> String {
    cx.t("If it has other projects too, add “--project” and the name of this one.").to_owned()
}

/// Erasing the last host would erase the account, so only `manyhands worker erase` does that.
async fn remove(cx: &Context, host: &Host, host_count: usize) -> PageResult {
    if host_count < 2 {
        let advice = cx.t("This is your only computer. To erase your account, run “manyhands \
            worker erase” on it.");
        return Err(Status::failed_precondition(format!("{advice} {}", other_projects_note(cx))));
    }
    let id = host.id;
    codes::change_account(cx, AccountAction::Remove(id)).await?;
    let removal =
        cx.site.read_store(move |store| store.host(id)).await?.and_then(|it| it.pending());
    // If this request ends here, the coordinator's next sweep erases the host.
    if removal.is_some_and(|removal| removal.due_at <= cx.site.grid.engine_time()) {
        let key = PublicKey::from_bytes(host.key.as_bytes());
        cx.site.grid.erase_host(key.map_err(|error| Status::internal(error.to_string()))?).await?;
    }
    account::redirect(cx, "/me").await
}

/// `owner` is the user's account, which the host need not belong to.
fn object<'a>(host: &'a Host, owner: &Volunteer) -> Object<'a> {
    Object::Computer { host, is_managed: owner.name.is_some() }
}

/// Whether the user signed in with this host's key.
fn is_current(cx: &Context, host: &Host) -> bool {
    cx.key().is_ok_and(|key| *key.as_bytes() == host.key.0)
}
