//! Machines: all, those that get no work, and one.

use manyhands_core::account::rank::Rank;
use manyhands_core::base::id::HostId;
use manyhands_core::base::limits::PAGE_MAX;
use manyhands_core::base::size::Size;
use manyhands_core::host::{Host, HostState};
use manyhands_core::store::Store as _;
use manyhands_proto::v1::admin_server::Admin as _;
use manyhands_proto::v1::revoke_request::What;
use manyhands_proto::v1::why_request::About;
use manyhands_proto::v1::{self};
use maud::{Markup, html};

use super::frame::{self, PAGE};
use crate::site::layout;
use crate::site::parts::{
    command, credits, facts, field, form, grave, moment, more, number, sentence, table,
};
use crate::site::visit::{Shown, Visit};

pub(in crate::site) async fn all(v: &Visit) -> Shown {
    list(v, v.t("Machines"), |host| !host.is_forgotten()).await
}

pub(in crate::site) async fn suspended(v: &Visit) -> Shown {
    list(v, v.t("Suspensions"), is_out).await
}

fn is_out(host: &Host) -> bool {
    host.is_suspended() || host.revoked.is_some()
}

async fn list(v: &Visit, title: &str, is_listed: fn(&Host) -> bool) -> Shown {
    v.require(v.may(Rank::Look))?;
    let sought = v.field("name").to_lowercase();
    let is_wanted = |host: &Host| {
        is_listed(host)
            && (host.nickname.to_lowercase().contains(&sought) || sought.parse() == Ok(host.id.0))
    };
    let (mut hosts, mut after) = (Vec::new(), Some(HostId(v.number("from")?.unwrap_or(0))));
    while after.is_some() && hosts.len() < PAGE.into() {
        let read = v.grid(move |store| store.hosts(after, PAGE_MAX)).await?;
        after = read.get(PAGE_MAX - 1).map(|host| host.id);
        hosts.extend(read.into_iter().filter(is_wanted));
    }
    hosts.truncate(PAGE.into());
    let rows = html! {
        @for host in &hosts {
            tr {
                td { (host.id.0) }
                td { a href={ "/operate/hosts/" (host.id.0) } { bdi { (host.shown_name()) } } }
                td {
                    (state(v, host))
                    @if let Some(errors) = &host.errors {
                        div.bad { (v.t("Last error")) ": " bdi { (errors.message) } }
                    }
                }
                td { (host.capabilities.slots) }
                td { (number(host.counters.valid)) }
                td.bad[host.counters.invalid > 0] { (number(host.counters.invalid)) }
                td.faint { bdi { (host.capabilities.version) } }
            }
        }
    };
    let titles = [
        v.t("No."),
        v.t("Name"),
        v.t("State"),
        v.t("Cores"),
        v.t("Right"),
        v.t("Wrong"),
        v.t("Version"),
    ];
    let content = html! {
        form role="search" { (field(v.t("Name or number"), "name", v.field("name"))) button { (v.t("Find")) } }
        section { (table(v, title, &titles, &rows)) (more(v, frame::last(&hosts).map(|host| host.id.0))) }
    };
    Ok(frame::page(v, title, &content))
}

fn state(v: &Visit, host: &Host) -> Markup {
    html! {
        @match (&host.revoked, &host.state) {
            (Some(revoked), _) => span.bad { (v.t("revoked")) ": " bdi { (revoked.reason) } },
            (_, HostState::Suspended { until: Some(until), .. }) => span.bad { (v.fill("suspended until {}", &[&moment(*until)])) },
            (_, HostState::Suspended { until: None, .. }) => span.bad { (v.t("suspended for good")) },
            (_, HostState::Active) if v.ground.shared.hub.is_connected(host.id) => span.good { (v.t("here now")) },
            (_, HostState::Active) => span.faint { (v.t("away")) },
        }
    }
}

pub(in crate::site) async fn one(v: &Visit) -> Shown {
    v.require(v.may(Rank::Look))?;
    let id = HostId(v.id("host")?);
    let (host, evidence) = v.grid(move |store| Ok((store.host(id)?, store.evidence(id)?))).await?;
    let host = host.ok_or_else(|| v.missing())?;
    let why = v.why(About::Host(id.0)).await?;
    let (offers, counters) = (&host.capabilities, &host.counters);
    let all = [
        (v.t("Volunteer"), host.volunteer.0.to_string()),
        (v.t("Last seen"), moment(host.seen_at)),
        (v.t("Cores"), format!("{} × {}", offers.slots, Size(offers.memory_bytes))),
        (v.t("System"), format!("{} {}", offers.os, offers.isa)),
        (v.t("Version"), offers.version.clone()),
        (v.t("Units that it holds"), number(host.leases.len() as u64)),
        (v.t("Right"), number(counters.valid)),
        (v.t("Wrong"), number(counters.invalid)),
        (v.t("Errors"), number(counters.error)),
        (v.t("Too late"), number(counters.expired)),
        (v.t("Credits"), credits(v, host.credit)),
    ];
    let reason = field(v.t("Reason"), "reason", "");
    let content = html! {
        section data-live { (state(v, &host)) (sentence(&why)) (facts(&all)) }
        @if evidence.is_some() {
            section { (v.t("It has signed two answers that contradict each other. This shows the proof:")) (command(v, &format!("manyhands evidence {}", id.0))) }
        }
        @if v.may(Rank::Operate) && !host.is_forgotten() {
            @if is_out(&host) { (form("pardon", v.t("Pardon"), &reason)) }
            @if host.revoked.is_none() { (grave("revoke", v.t("Revoke"), v.t("The machine gets no more work. Its results stay."), &reason)) }
        }
    };
    Ok(frame::page(v, host.shown_name(), &content))
}

pub(in crate::site) async fn decide(v: &Visit) -> Shown {
    let (host, reason) = (v.id("host")?, v.line("reason")?);
    match v.field("act") {
        "pardon" => drop(v.admin().pardon(v.call(v1::PardonRequest { host, reason })?).await?),
        "revoke" => drop(
            v.admin()
                .revoke(v.call(v1::RevokeRequest { what: Some(What::Host(host)), reason })?)
                .await?,
        ),
        _ => return Err(v.missing()),
    }
    Ok(layout::done(&format!("/operate/hosts/{host}")))
}
