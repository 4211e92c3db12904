//! Lists scientists, and edits their quotas and roles.

use bytes::Bytes;
use manyhands_core::base::key::Key;
use manyhands_core::base::quantity;
use manyhands_core::base::size::Size;
use manyhands_core::internal::AdminRole;
use manyhands_core::internal::access::rules;
use manyhands_core::store::Store as _;
use manyhands_proto::internal::WireAdminRole;
use manyhands_proto::v1::revoke_request::What;
use manyhands_proto::{convert, v1};
use maud::html;
use tonic::Status;

use super::frame::{self, PAGE_SIZE};
use crate::pages::jobs;
use crate::widgets::{confirm_form, facts, field, form, next_page, number, table};
use crate::{Context, PageResult, layout};

const ROLES: [(Option<AdminRole>, WireAdminRole); 4] = [
    (None, WireAdminRole::Unspecified),
    (Some(AdminRole::VIEWER), WireAdminRole::VIEWER),
    (Some(AdminRole::OPERATOR), WireAdminRole::OPERATOR),
    (Some(AdminRole::OWNER), WireAdminRole::OWNER),
];

fn role(cx: &Context, rank: WireAdminRole) -> &str {
    match rank {
        WireAdminRole::Unspecified => cx.t("none"),
        WireAdminRole::VIEWER => cx.t("look (read-only)"),
        WireAdminRole::OPERATOR => cx.t("operate (manage the grid)"),
        WireAdminRole::OWNER => cx.t("own (full control)"),
    }
}

pub(crate) async fn list(cx: &Context) -> PageResult {
    let after = cx.id("from").map(|key: Key| Bytes::copy_from_slice(&key.0)).unwrap_or_default();
    let request =
        cx.request("Admin/Scientists", v1::ScientistsRequest { after, limit: PAGE_SIZE.into() })?;
    let scientists = cx.site.grid.admin().scientists(request).await?.into_inner().scientists;
    let key = |scientist: &v1::Scientist| convert::key("key", &scientist.key).ok();
    let owner = cx.site.info.identity.public_key();
    let rows = html! {
        @for scientist in &scientists { tr {
            @let href = key(scientist).map(|key| format!("/operate/scientists/{key}"));
            td { a href=[href] { bdi { (scientist.name) } } }
            td { (scientist.quota().share) }
            td { (number(scientist.jobs_open)) }
            td { (number(scientist.units_begun)) }
            td { (Size(scientist.stored_bytes)) }
            td {
                @if scientist.key == owner.as_bytes()[..] { (role(cx, WireAdminRole::OWNER)) }
                @else if scientist.revoked_at_ms.is_some() { span.bad { (cx.t("revoked")) } }
                @else { (role(cx, scientist.admin_role())) }
            }
        } }
    };
    let usage = [cx.t("Open jobs"), cx.t("Units in progress"), cx.t("Storage used")];
    let titles = [&[cx.t("Name"), cx.t("Share")][..], &usage[..], &[cx.t("Role")][..]].concat();
    let title = cx.t("Scientists");
    let next = frame::last(&scientists).and_then(key);
    let content = html! { section { (table(cx, title, &titles, &rows)) (next_page(cx, next)) } };
    Ok(frame::page(cx, title, &content))
}

pub(crate) async fn show(cx: &Context) -> PageResult {
    let key: Key = cx.id("key")?;
    let rows =
        cx.site.read_store(move |db| Ok((db.account(&key)?, db.jobs(Some(&key), None, 10)?)));
    let (account, latest) = rows.await?;
    let account = account.ok_or_else(|| cx.not_found())?;
    let latest = jobs::rows(cx, &latest).await?;
    let count = |max: Option<u32>| max.map(|max| max.to_string()).unwrap_or_default();
    let storage = account.quota().stored_bytes_max.map(exact_size).unwrap_or_default();
    let quota = [
        (cx.t("Share"), "share", account.quota().share.to_string()),
        (cx.t("Maximum open jobs"), "jobs", count(account.quota().jobs_max)),
        (cx.t("Maximum units in progress"), "units", count(account.quota().units_max)),
        (cx.t("Maximum storage, such as 50 GiB"), "stored", storage),
    ];
    let quota_fields =
        html! { @for (label, name, value) in &quota { (field(label, name, value)) } };
    let roles = html! { @for (rank, wire) in ROLES {
        option value=(i32::from(wire)) selected[rank == account.role()] { (role(cx, wire)) }
    } };
    let role_field = html! { label { (cx.t("Role")) select name="rank" { (roles) } } };
    let is_owner = key.0 == *cx.site.info.identity.public_key().as_bytes();
    let may_edit = |rule| !account.is_revoked() && !is_owner && cx.may(rule);
    let revocation = if account.role().is_some() { rules::APPOINT } else { rules::OPERATE };
    let warning = cx.t("This key will lose all access. Its jobs keep running.");
    let content = html! {
        @if account.is_revoked() { p.bad { (cx.t("revoked")) } }
        section {
            p { (cx.t("A share of 2 gets twice the computing time of a share of 1. Leave a field \
                empty for no limit.")) }
            @if cx.may(rules::OPERATE) { (form("allot", cx.t("Save"), &quota_fields)) }
            @else { (facts(&quota.map(|(label, _, value)| (label, value)))) }
            @if may_edit(rules::APPOINT) {
                (form("appoint", cx.t("Change the role"), &role_field))
            }
            @if may_edit(revocation) {
                (confirm_form("revoke", cx.t("Revoke"), warning, &html! {}))
            }
        }
        section { h2 { (cx.t("Jobs")) } (latest) }
    };
    Ok(frame::page(cx, &account.name, &content))
}

/// Formats a size so that parsing it gives the same number.
fn exact_size(bytes: u64) -> String {
    let rounded = Size(bytes).to_string();
    if quantity::size(&rounded).ok() == Some(bytes) { rounded } else { format!("{bytes} B") }
}

pub(crate) async fn update(cx: &Context) -> PageResult {
    let id: Key = cx.id("key")?;
    let key = Bytes::copy_from_slice(&id.0);
    let limit = |max| Some(v1::Bound { max });
    let admin = cx.site.grid.admin();
    match cx.field("act") {
        "allot" => {
            let stored = Some(cx.field("stored")).filter(|text| !text.is_empty());
            let stored = stored.map(quantity::size).transpose();
            let stored = stored.map_err(|error| Status::invalid_argument(error.to_string()));
            let request = v1::AllotRequest {
                key,
                share: cx.number("share")?,
                jobs_max: limit(cx.number("jobs")?),
                units_max: limit(cx.number("units")?),
                stored_bytes_max: limit(stored?),
            };
            admin.allot(cx.request("Admin/Allot", request)?).await?;
        }
        "appoint" => {
            admin
                .appoint(
                    cx.request("Admin/Appoint", v1::AppointRequest { key, rank: cx.id("rank")? })?,
                )
                .await?;
        }
        "revoke" => {
            let what = Some(What::Scientist(key));
            admin
                .revoke(
                    cx.request("Admin/Revoke", v1::RevokeRequest { what, reason: String::new() })?,
                )
                .await?;
        }
        _ => return Err(cx.not_found()),
    }
    Ok(layout::redirect_after_post(&format!("/operate/scientists/{id}")))
}
