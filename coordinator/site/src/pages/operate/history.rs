//! The list of disputes between hosts, and the audit log.

use manyhands_core::base::id::{HostId, UnitId};
use manyhands_core::base::time::Timestamp;
use manyhands_core::trust::bisect::Finding;
use manyhands_proto::v1;
use maud::{Markup, html};

use super::frame::{self, PAGE_SIZE};
use crate::widgets::{date_time, next_page, table};
use crate::{Context, PageResult};

pub(crate) async fn disputes(cx: &Context) -> PageResult {
    let skip: u64 = cx.number("from")?.unwrap_or(0);
    let disputes = cx.site.read_store(move |db| db.latest_disputes(skip, PAGE_SIZE.into())).await?;
    let rows = html! {
        @for dispute in &disputes {
            @if let Some(open) = &dispute.under_way {
                @let parties = open.parties.map(|party| (party.host, None));
                (row(cx, dispute.unit, parties, open.rounds, cx.t("open")))
            }
            @for past in dispute.ended.iter().rev() {
                @let parties = [0, 1].map(|side| (past.hosts[side], Some(past.findings[side])));
                (row(cx, dispute.unit, parties, past.rounds, &date_time(past.ended_at)))
            }
        }
    };
    let titles = [cx.t("Unit"), cx.t("Host A"), cx.t("Host B"), cx.t("Rounds"), cx.t("Ended")];
    let next = frame::last(&disputes).map(|_| skip + u64::from(PAGE_SIZE));
    let content = html! {
        p { (cx.t("When two hosts get different results from a program that runs in steps, other \
            hosts recompute the first step that differs.")) }
        section { (table(cx, cx.t("Disputes"), &titles, &rows)) (next_page(cx, next)) }
    };
    Ok(frame::page(cx, cx.t("Disputes"), &content))
}

fn row(
    cx: &Context,
    unit: UnitId,
    parties: [(HostId, Option<Finding>); 2],
    rounds: u16,
    ended_at: &str,
) -> Markup {
    html! {
        tr {
            td { a href={ "/operate?job=" (unit.job) "&unit=" (unit.index) } { (unit) } }
            @for (host, finding) in parties {
                td {
                    a href={ "/operate/hosts/" (host.0) } { "#" (host.0) } " "
                    @match finding {
                        None => {}
                        Some(Finding::NOT_REFUTED) => (cx.t("not refuted")),
                        Some(Finding::TIMED_OUT) => (cx.t("did not respond")),
                        Some(Finding::Contradicted) => span.bad {
                            (cx.t("gave inconsistent results"))
                        },
                        Some(Finding::Refuted) => span.bad { (cx.t("refuted")) },
                    }
                }
            }
            td { (rounds) }
            td { (ended_at) }
        }
    }
}

pub(crate) async fn audit_log(cx: &Context) -> PageResult {
    let request =
        v1::ActsRequest { before: cx.number("from")?.unwrap_or(0), limit: PAGE_SIZE.into() };
    let entries =
        cx.site.grid.admin().acts(cx.request("Admin/Acts", request)?).await?.into_inner().acts;
    let rows = html! {
        @for entry in &entries {
            tr {
                td { @if let Some(by) = &entry.by { bdi { (by.name) } } }
                td lang="en" { (entry.what) }
                td { @if let Some(scientist) = &entry.scientist { bdi { (scientist.name) } } }
                td { time { (date_time(Timestamp(entry.at_ms))) } }
            }
        }
    };
    let titles = [cx.t("User"), cx.t("Action"), cx.t("Scientist"), cx.t("Time")];
    let title = cx.t("Audit log");
    let next = frame::last(&entries).map(|entry| entry.number);
    let content = html! { section { (table(cx, title, &titles, &rows)) (next_page(cx, next)) } };
    Ok(frame::page(cx, title, &content))
}
