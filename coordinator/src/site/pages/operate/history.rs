//! What has happened: disputes between machines, and what administrators decided.

use manyhands_core::account::rank::Rank;
use manyhands_core::base::id::{HostId, UnitId};
use manyhands_core::base::time::Timestamp;
use manyhands_core::trust::bisect::Finding;
use manyhands_proto::v1;
use manyhands_proto::v1::admin_server::Admin as _;
use maud::{Markup, html};

use super::frame::{self, PAGE};
use crate::site::parts::{moment, more, table};
use crate::site::visit::{Shown, Visit};

pub(in crate::site) async fn disputes(v: &Visit) -> Shown {
    v.require(v.may(Rank::Look))?;
    let skip: u64 = v.number("from")?.unwrap_or(0);
    let all = v.grid(move |store| store.latest_disputes(skip, PAGE.into())).await?;
    let rows = html! {
        @for it in &all {
            @if let Some(now) = &it.under_way {
                (dispute(v, it.unit, now.parties.map(|party| (party.host, None)), now.rounds, v.t("open")))
            }
            @for ended in it.ended.iter().rev() {
                (dispute(v, it.unit, [0, 1].map(|at| (ended.hosts[at], Some(ended.findings[at]))), ended.rounds, &moment(ended.ended_at)))
            }
        }
    };
    let titles = [v.t("Unit"), v.t("One machine"), v.t("The other"), v.t("Rounds"), v.t("Ended")];
    let content = html! {
        p { (v.t("When two machines differ about a program that runs in steps, others compute the step at which they part.")) }
        section { (table(v, v.t("Disputes"), &titles, &rows)) (more(v, frame::last(&all).map(|_| skip + u64::from(PAGE)))) }
    };
    Ok(frame::page(v, v.t("Disputes"), &content))
}

fn dispute(
    v: &Visit,
    unit: UnitId,
    parties: [(HostId, Option<Finding>); 2],
    rounds: u16,
    ended: &str,
) -> Markup {
    html! {
        tr {
            td { a href={ "/operate?job=" (unit.job) "&unit=" (unit.index) } { (unit) } }
            @for (host, finding) in parties {
                td {
                    a href={ "/operate/hosts/" (host.0) } { "#" (host.0) } " "
                    @match finding {
                        None => {}
                        Some(Finding::Stands) => (v.t("not refuted")),
                        Some(Finding::Silent) => (v.t("did not answer")),
                        Some(Finding::Contradicted) => span.bad { (v.t("contradicted itself")) },
                        Some(Finding::Refuted) => span.bad { (v.t("refuted")) },
                    }
                }
            }
            td { (rounds) }
            td { (ended) }
        }
    }
}

pub(in crate::site) async fn acts(v: &Visit) -> Shown {
    let request = v1::ActsRequest { before: v.number("from")?.unwrap_or(0), limit: PAGE.into() };
    let acts = v.admin().acts(v.call(request)?).await?.into_inner().acts;
    let rows = html! {
        @for act in &acts {
            tr {
                td { @if let Some(by) = &act.by { bdi { (by.name) } } }
                td lang="en" { (act.what) }
                td { @if let Some(scientist) = &act.scientist { bdi { (scientist.name) } } }
                td { time { (moment(Timestamp(act.at_ms))) } }
            }
        }
    };
    let titles = [v.t("Who"), v.t("What"), v.t("Scientist"), v.t("When")];
    let content = html! { section { (table(v, v.t("Log"), &titles, &rows)) (more(v, frame::last(&acts).map(|act| act.number))) } };
    Ok(frame::page(v, v.t("Log"), &content))
}
