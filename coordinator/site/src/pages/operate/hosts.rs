//! The lists of all hosts and of suspended hosts, and a host's page.

use manyhands_core::base::id::HostId;
use manyhands_core::base::limits::PAGE_MAX;
use manyhands_core::base::size::Size;
use manyhands_core::host::{Host, HostState};
use manyhands_core::internal::HostGroup;
use manyhands_core::internal::access::rules;
use manyhands_core::store::Store as _;
use manyhands_proto::v1;
use manyhands_proto::v1::revoke_request::What;
use manyhands_proto::v1::why_request::About;
use maud::{Markup, html};

use super::frame::{self, PAGE_SIZE};
use crate::widgets::{
    action_button, command, confirm_form, credits, date_time, facts, field, form, next_page,
    number, sentence, table,
};
use crate::{Context, PageResult, layout};

pub(crate) async fn list(cx: &Context) -> PageResult {
    filtered_list(cx, cx.t("Hosts"), |host| !host.is_forgotten()).await
}

pub(crate) async fn suspended(cx: &Context) -> PageResult {
    filtered_list(cx, cx.t("Suspensions"), is_excluded).await
}

fn is_excluded(host: &Host) -> bool {
    !host.is_active() && !host.is_forgotten()
}

async fn filtered_list(cx: &Context, title: &str, is_listed: fn(&Host) -> bool) -> PageResult {
    let search = cx.field("name").to_lowercase();
    let is_match = |host: &Host| {
        is_listed(host)
            && (host.nickname.to_lowercase().contains(&search)
                || group(host) == search
                || search.parse() == Ok(host.id.0))
    };
    let mut hosts = Vec::new();
    let mut after = Some(HostId(cx.number("from")?.unwrap_or(0)));
    while after.is_some() && hosts.len() < PAGE_SIZE.into() {
        let page = cx.site.read_store(move |store| store.hosts(after, PAGE_MAX)).await?;
        after = page.get(PAGE_MAX - 1).map(|host| host.id);
        hosts.extend(page.into_iter().filter(is_match));
    }
    hosts.truncate(PAGE_SIZE.into());
    let rows = html! {
        @for host in &hosts {
            tr {
                td { (host.id.0) }
                td { a href={ "/operate/hosts/" (host.id.0) } { bdi { (host.shown_name()) } } }
                td {
                    (state(cx, host))
                    @if let Some(errors) = &host.errors {
                        div.bad { (cx.t("Last error")) ": " bdi { (errors.message) } }
                    }
                }
                td { bdi { (group(host)) } }
                td { (host.capabilities.slots) }
                td { (number(host.counters.valid)) }
                td.bad[host.counters.invalid > 0] { (number(host.counters.invalid)) }
                td.faint { bdi { (host.capabilities.version) } }
            }
        }
    };
    let general = [cx.t("No."), cx.t("Name"), cx.t("State"), cx.t("Group"), cx.t("Cores")];
    let titles = [&general[..], &[cx.t("Valid"), cx.t("Invalid"), cx.t("Version")]].concat();
    let next = frame::last(&hosts).map(|host| host.id.0);
    let search = field(cx.t("Name or number"), "name", cx.field("name"));
    let content = html! {
        form role="search" { (search) button { (cx.t("Search")) } }
        section { (table(cx, title, &titles, &rows)) (next_page(cx, next)) }
    };
    Ok(frame::page(cx, title, &content))
}

fn group(host: &Host) -> &str {
    host.group().map_or("", HostGroup::as_str)
}

fn state(cx: &Context, host: &Host) -> Markup {
    html! {
        @match (&host.revoked, &host.state) {
            (Some(revoked), _) => span.bad { (cx.t("revoked")) ": " bdi { (revoked.reason) } },
            (_, HostState::Suspended { until, .. }) => span.bad { @match until {
                Some(until) => (cx.format("suspended until {}", &[&date_time(*until)])),
                None => (cx.t("suspended permanently")),
            } },
            _ if host.is_removed() => span.bad { (cx.t("Removed")) },
            _ if host.awaits_approval() => strong { (cx.t("Awaits approval")) },
            _ if host.banned_sibling().is_some() => span.bad { (cx.t("blocked")) },
            _ if cx.site.grid.is_connected(host.id) => span.good { (cx.t("online")) },
            _ => span.faint { (cx.t("offline")) },
        }
    }
}

pub(crate) async fn show(cx: &Context) -> PageResult {
    let id = HostId(cx.id("host")?);
    let (host, evidence) =
        cx.site.read_store(move |store| Ok((store.host(id)?, store.evidence(id)?))).await?;
    let host = host.ok_or_else(|| cx.not_found())?;
    let explanation = cx.explain(About::Host(id.0)).await?;
    let machine = &host.capabilities;
    let counters = &host.counters;
    let details = [
        (cx.t("Volunteer"), host.owner().0.to_string()),
        (cx.t("Group"), group(&host).to_owned()),
        (cx.t("Last seen"), date_time(host.seen_at)),
        (cx.t("Cores"), format!("{} × {}", machine.slots, Size(machine.memory_bytes))),
        (cx.t("System"), format!("{} {}", machine.os, machine.isa)),
        (cx.t("Version"), machine.version.clone()),
        (cx.t("Leased units"), number(host.leases.len() as u64)),
        (cx.t("Valid"), number(counters.valid)),
        (cx.t("Invalid"), number(counters.invalid)),
        (cx.t("Errors"), number(counters.error)),
        (cx.t("Missed deadlines"), number(counters.expired)),
        (cx.t("Credits"), credits(cx, host.credit)),
    ];
    let reason = field(cx.t("Reason"), "reason", "");
    let content = html! {
        section data-live { (state(cx, &host)) (sentence(&explanation)) (facts(&details)) }
        @if evidence.is_some() {
            section {
                (cx.t("This host signed two contradictory results. To see the proof, run:"))
                (command(cx, &format!("manyhands evidence {}", id.0)))
            }
        }
        @if cx.may(rules::OPERATE) && !host.is_forgotten() {
            (form("group", cx.t("Save"), &field(cx.t("Group"), "group", group(&host))))
            @if host.awaits_approval() { (action_button("approve", cx.t("Approve"))) }
            @else if is_excluded(&host) { (form("pardon", cx.t("Pardon"), &reason)) }
            @let warning = cx.t("The host will get no more work. Its results are kept.");
            @if host.revoked.is_none() {
                (confirm_form("revoke", cx.t("Revoke"), warning, &reason))
            }
        }
    };
    Ok(frame::page(cx, host.shown_name(), &content))
}

pub(crate) async fn update(cx: &Context) -> PageResult {
    let host = cx.id("host")?;
    let reason = cx.line("reason")?;
    let admin = cx.site.grid.admin();
    match cx.field("act") {
        "pardon" => drop(
            admin.pardon(cx.request("Admin/Pardon", v1::PardonRequest { host, reason })?).await?,
        ),
        "approve" => {
            admin.approve(cx.request("Admin/Approve", v1::ApproveRequest { host })?).await?;
        }
        "group" => {
            let request = v1::SetGroupRequest { host, group: cx.line("group")? };
            admin.set_group(cx.request("Admin/SetGroup", request)?).await?;
        }
        "revoke" => {
            let request = v1::RevokeRequest { what: Some(What::Host(host)), reason };
            admin.revoke(cx.request("Admin/Revoke", request)?).await?;
        }
        _ => return Err(cx.not_found()),
    }
    Ok(layout::redirect_after_post(&format!("/operate/hosts/{host}")))
}
