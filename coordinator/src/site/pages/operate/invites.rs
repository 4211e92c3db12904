//! Invites: those that there are, and new ones.

use bytes::Bytes;
use manyhands_core::account::rank::Rank;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::quantity;
use manyhands_core::base::time::Timestamp;
use manyhands_net::link::Endpoint;
use manyhands_proto::convert;
use manyhands_proto::invite::Invite;
use manyhands_proto::v1::admin_server::Admin as _;
use manyhands_proto::v1::{self, revoke_request::What};
use maud::html;
use tonic::Status;

use super::frame;
use crate::clock;
use crate::site::layout;
use crate::site::pages::join::picture;
use crate::site::parts::{command, field, form, moment, more, number, table};
use crate::site::visit::{Shown, Visit};

/// Invites that are looked through for one page; most admit nobody any more.
const PAGE: u16 = 1_000;

pub(in crate::site) async fn all(v: &Visit) -> Shown {
    let after = v.id("from").map(|id: Digest| Bytes::copy_from_slice(&id.0)).unwrap_or_default();
    let all = v
        .admin()
        .invites(v.call(v1::InvitesRequest { after, limit: PAGE.into() })?)
        .await?
        .into_inner()
        .invites;
    let id = |invite: &v1::Invited| {
        convert::digest("id", &invite.id).map(|id| id.to_string()).unwrap_or_default()
    };
    let now = clock::now();
    let rows = html! {
        @for it in all.iter().filter(|it| it.uses_left > 0 && it.expires_at_ms > now.0) {
            tr {
                td { (if it.role() == v1::Role::Host { v.t("Volunteer") } else { v.t("Scientist") }) " " bdi { (it.volunteer) } }
                td { (number(it.uses_left)) }
                td { time { (moment(Timestamp(it.expires_at_ms))) } }
                td {
                    form.head method="post" action={ "/operate/invites/" (id(it)) } {
                        (id(it).get(..8).unwrap_or_default())
                        @if v.may(Rank::Operate) { button.grave { (v.t("Revoke")) } }
                    }
                }
            }
        }
    };
    let fields = html! {
        label { (v.t("For")) select name="role" { option value="host" { (v.t("Volunteer")) } option value="scientist" { (v.t("Scientist")) } } }
        (field(v.t("Uses"), "uses", "1"))
        (field(v.t("Valid for"), "expires", "7 d"))
        (field(v.t("Owner of all its machines (optional)"), "volunteer", ""))
    };
    let content = html! {
        @if v.may(Rank::Operate) { section { (form("invite", v.t("Make an invite"), &fields)) } }
        section {
            (table(v, v.t("Invites"), &[v.t("For"), v.t("Uses"), v.t("Valid until"), v.t("Invite")], &rows))
            (more(v, all.get(usize::from(PAGE) - 1).map(id)))
        }
    };
    Ok(frame::page(v, v.t("Invites"), &content))
}

pub(in crate::site) async fn make(v: &Visit) -> Shown {
    v.require(v.may(Rank::Operate))?;
    let Endpoint::Pinned { address, key } = v.ground.setup.dial.endpoint() else {
        return Err(Status::failed_precondition(v.t("A coordinator without TLS has no invites.")));
    };
    let (role, how) = if v.field("role") == "scientist" {
        (v1::Role::Scientist, "join")
    } else {
        (v1::Role::Host, "worker --join")
    };
    let valid = quantity::span(v.field("expires"))
        .map_err(|error| Status::invalid_argument(error.to_string()))?;
    let request = v1::InviteRequest {
        role: role.into(),
        volunteer: v.line("volunteer")?,
        uses_max: v.number("uses")?.unwrap_or(1),
        expires_at_ms: clock::now().plus(valid).0,
    };
    let token = v.admin().invite(v.call(request)?).await?.into_inner().token;
    let invite = Invite::new(address.clone(), *key, token.parse().ok());
    let content = html! {
        section {
            p { (v.t("Pass this line on. It is shown only now: the coordinator does not keep its secret.")) }
            (command(v, &format!("manyhands {how} '{invite}'")))
            (picture(v, &invite))
        }
    };
    Ok(frame::page(v, v.t("Invite"), &content))
}

pub(in crate::site) async fn revoke(v: &Visit) -> Shown {
    let what = Some(What::Invite(Bytes::copy_from_slice(&v.id::<Digest>("invite")?.0)));
    v.admin().revoke(v.call(v1::RevokeRequest { what, reason: String::new() })?).await?;
    Ok(layout::done("/operate/invites"))
}
