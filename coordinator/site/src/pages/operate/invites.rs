//! Lists, creates and revokes invites.

use bytes::Bytes;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::quantity;
use manyhands_core::base::time::Timestamp;
use manyhands_core::internal::access::rules;
use manyhands_net::link::Endpoint;
use manyhands_proto::invite::Invite;
use manyhands_proto::v1::revoke_request::What;
use manyhands_proto::{convert, v1};
use maud::html;
use tonic::Status;

use super::frame;
use crate::pages::join::qr_code;
use crate::widgets::{command, date_time, field, form, next_page, number, table};
use crate::{Context, PageResult, clock, layout};

/// Invites that are scanned for one page. Most are expired or used up, and are not shown.
const PAGE_SIZE: u16 = 1_000;

pub(crate) async fn list(cx: &Context) -> PageResult {
    let after = cx.id("from").map(|id: Digest| Bytes::copy_from_slice(&id.0)).unwrap_or_default();
    let request =
        cx.request("Admin/Invites", v1::InvitesRequest { after, limit: PAGE_SIZE.into() })?;
    let invites = cx.site.grid.admin().invites(request).await?.into_inner().invites;
    let id = |invite: &v1::Invited| {
        convert::digest("id", &invite.id).map(|id| id.to_string()).unwrap_or_default()
    };
    let now = clock::now();
    let volunteer = cx.t("Volunteer");
    let scientist = cx.t("Scientist");
    let is_usable = |invite: &&v1::Invited| invite.uses_left > 0 && invite.expires_at_ms > now.0;
    let rows = html! {
        @for invite in invites.iter().filter(is_usable) { tr {
            @let role = if invite.role() == v1::Role::Host { volunteer } else { scientist };
            td { (role) " " bdi { (invite.volunteer) } }
            td { bdi { (invite.group) } }
            td { (number(invite.uses_left)) }
            td { time { (date_time(Timestamp(invite.expires_at_ms))) } }
            td { form.head method="post" action={ "/operate/invites/" (id(invite)) } {
                (id(invite).get(..8).unwrap_or_default())
                @if cx.may(rules::OPERATE) { button.grave { (cx.t("Revoke")) } }
            } }
        } }
    };
    let fields = html! {
        label { (cx.t("For")) select name="role" {
            option value="host" { (volunteer) } option value="scientist" { (scientist) }
        } }
        (field(cx.t("Uses"), "uses", "1"))
        (field(cx.t("Valid for"), "expires", "7 d"))
        (field(cx.t("Volunteer who owns the invited hosts (optional)"), "volunteer", ""))
        (field(cx.t("Group of the invited hosts (optional)"), "group", ""))
    };
    let titles = [cx.t("For"), cx.t("Group"), cx.t("Uses"), cx.t("Valid until"), cx.t("Invite")];
    let next = invites.get(usize::from(PAGE_SIZE) - 1).map(id);
    let create_form = form("invite", cx.t("Create an invite"), &fields);
    let content = html! {
        @if cx.may(rules::OPERATE) { section { (create_form) } }
        section { (table(cx, cx.t("Invites"), &titles, &rows)) (next_page(cx, next)) }
    };
    Ok(frame::page(cx, cx.t("Invites"), &content))
}

pub(crate) async fn create(cx: &Context) -> PageResult {
    let Endpoint::Pinned { address, key } = cx.site.info.invite.endpoint() else {
        return Err(Status::failed_precondition(cx.t("Invites require a coordinator with TLS.")));
    };
    let (role, subcommand) = match cx.field("role") {
        "scientist" => (v1::Role::Scientist, "join"),
        _ => (v1::Role::Host, "worker --join"),
    };
    let lifetime = quantity::span(cx.field("expires"))
        .map_err(|error| Status::invalid_argument(error.to_string()))?;
    let request = v1::InviteRequest {
        role: role.into(),
        volunteer: cx.line("volunteer")?,
        group: cx.line("group")?,
        uses_max: cx.number("uses")?.unwrap_or(1),
        expires_at_ms: clock::now().plus(lifetime).0,
    };
    let token =
        cx.site.grid.admin().invite(cx.request("Admin/Invite", request)?).await?.into_inner().token;
    let invite = Invite::new(address.clone(), *key, token.parse().ok());
    let content = html! { section {
        p { (cx.t("Send this command to the person you are inviting. It is shown only once, \
            because the coordinator does not store its token.")) }
        (command(cx, &format!("manyhands {subcommand} '{invite}'")))
        (qr_code(cx, &invite))
    } };
    Ok(frame::page(cx, cx.t("Invite"), &content))
}

pub(crate) async fn revoke(cx: &Context) -> PageResult {
    let what = Some(What::Invite(Bytes::copy_from_slice(&cx.id::<Digest>("invite")?.0)));
    let request = cx.request("Admin/Revoke", v1::RevokeRequest { what, reason: String::new() })?;
    cx.site.grid.admin().revoke(request).await?;
    Ok(layout::redirect_after_post("/operate/invites"))
}
