//! Scientists: their shares, bounds and roles.

use bytes::Bytes;
use manyhands_core::account::rank::Rank;
use manyhands_core::base::key::Key;
use manyhands_core::base::quantity;
use manyhands_core::base::size::Size;
use manyhands_core::store::Store as _;
use manyhands_proto::convert;
use manyhands_proto::v1::admin_server::Admin as _;
use manyhands_proto::v1::{self, revoke_request::What};
use maud::html;
use tonic::Status;

use super::frame::{self, PAGE};
use crate::site::layout;
use crate::site::pages::jobs;
use crate::site::parts::{facts, field, form, grave, more, number, table};
use crate::site::visit::{Shown, Visit};

const ROLES: [(Option<Rank>, v1::Rank); 4] = [
    (None, v1::Rank::Unspecified),
    (Some(Rank::Look), v1::Rank::Look),
    (Some(Rank::Operate), v1::Rank::Operate),
    (Some(Rank::Own), v1::Rank::Own),
];

fn role(v: &Visit, rank: v1::Rank) -> &str {
    match rank {
        v1::Rank::Unspecified => v.t("none"),
        v1::Rank::Look => v.t("look"),
        v1::Rank::Operate => v.t("operate"),
        v1::Rank::Own => v.t("own"),
    }
}

pub(in crate::site) async fn all(v: &Visit) -> Shown {
    let after = v.id("from").map(|key: Key| Bytes::copy_from_slice(&key.0)).unwrap_or_default();
    let all = v
        .admin()
        .scientists(v.call(v1::ScientistsRequest { after, limit: PAGE.into() })?)
        .await?
        .into_inner()
        .scientists;
    let key = |scientist: &v1::Scientist| convert::key("key", &scientist.key).ok();
    let own = v.ground.shared.identity.public_key();
    let rows = html! {
        @for it in &all {
            tr {
                td { a href=[key(it).map(|key| format!("/operate/scientists/{key}"))] { bdi { (it.name) } } }
                td { (it.terms.unwrap_or_default().share) }
                td { (number(it.jobs_open)) }
                td { (number(it.units_begun)) }
                td { (Size(it.stored_bytes)) }
                td {
                    @if it.key == own.as_bytes()[..] { (role(v, v1::Rank::Own)) }
                    @else if it.revoked_at_ms.is_some() { span.bad { (v.t("revoked")) } }
                    @else { (role(v, it.rank())) }
                }
            }
        }
    };
    let titles = [
        v.t("Name"),
        v.t("Share"),
        v.t("Open jobs"),
        v.t("Units begun"),
        v.t("Stored"),
        v.t("Role"),
    ];
    let content = html! { section { (table(v, v.t("Scientists"), &titles, &rows)) (more(v, frame::last(&all).and_then(key))) } };
    Ok(frame::page(v, v.t("Scientists"), &content))
}

pub(in crate::site) async fn one(v: &Visit) -> Shown {
    v.require(v.may(Rank::Look))?;
    let key: Key = v.id("key")?;
    let (account, latest) =
        v.grid(move |store| Ok((store.account(&key)?, store.jobs(Some(&key), None, 10)?))).await?;
    let (account, latest) = (account.ok_or_else(|| v.missing())?, jobs::rows(v, &latest).await?);
    let (terms, count) =
        (&account.terms, |max: Option<u32>| max.map(|it| it.to_string()).unwrap_or_default());
    let terms = [
        (v.t("Share"), "share", terms.share.to_string()),
        (v.t("Most open jobs"), "jobs", count(terms.jobs_max)),
        (v.t("Most units begun"), "units", count(terms.units_max)),
        (
            v.t("Most stored, such as 50 GiB"),
            "stored",
            terms.stored_bytes_max.map(exactly).unwrap_or_default(),
        ),
    ];
    let roles = html! {
        label {
            (v.t("Role"))
            select name="rank" { @for (rank, wire) in ROLES { option value=(i32::from(wire)) selected[rank == account.rank] { (role(v, wire)) } } }
        }
    };
    let is_open =
        !account.is_revoked() && key.0 != *v.ground.shared.identity.public_key().as_bytes();
    let content = html! {
        @if account.is_revoked() { p.bad { (v.t("revoked")) } }
        section {
            p { (v.t("A share of 2 gets twice the time of a share of 1. An empty field is no bound.")) }
            @if v.may(Rank::Operate) {
                (form("allot", v.t("Save"), &html! { @for (label, name, value) in &terms { (field(label, name, value)) } }))
            } @else {
                (facts(&terms.map(|(label, _, value)| (label, value))))
            }
            @if is_open && v.may(Rank::Own) { (form("appoint", v.t("Change the role"), &roles)) }
            @if is_open && v.may(account.revoked_by()) { (grave("revoke", v.t("Revoke"), v.t("The key may do nothing any more. Its jobs go on."), &html! {})) }
        }
        section { h2 { (v.t("Jobs")) } (latest) }
    };
    Ok(frame::page(v, &account.name, &content))
}

/// A size that is the same when it is read again.
fn exactly(bytes: u64) -> String {
    let round = Size(bytes).to_string();
    if quantity::size(&round).ok() == Some(bytes) { round } else { format!("{bytes} B") }
}

pub(in crate::site) async fn decide(v: &Visit) -> Shown {
    let id: Key = v.id("key")?;
    let (key, bound) = (Bytes::copy_from_slice(&id.0), |max| Some(v1::Bound { max }));
    match v.field("act") {
        "allot" => {
            let stored =
                Some(v.field("stored")).filter(|it| !it.is_empty()).map(quantity::size).transpose();
            let request = v1::AllotRequest {
                key,
                share: v.number("share")?,
                jobs_max: bound(v.number("jobs")?),
                units_max: bound(v.number("units")?),
                stored_bytes_max: bound(
                    stored.map_err(|error| Status::invalid_argument(error.to_string()))?,
                ),
            };
            v.admin().allot(v.call(request)?).await?;
        }
        "appoint" => {
            drop(v.admin().appoint(v.call(v1::AppointRequest { key, rank: v.id("rank")? })?).await?)
        }
        "revoke" => drop(
            v.admin()
                .revoke(v.call(v1::RevokeRequest {
                    what: Some(What::Scientist(key)),
                    reason: String::new(),
                })?)
                .await?,
        ),
        _ => return Err(v.missing()),
    }
    Ok(layout::done(&format!("/operate/scientists/{id}")))
}
