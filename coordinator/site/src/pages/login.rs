//! Signing in and out. There are no passwords: the command line proves its key and gets a link.

use axum::response::{IntoResponse as _, Redirect};
use manyhands_proto::identity::PublicKey;
use maud::html;
use tonic::Status;

use crate::context::User;
use crate::sessions::Kind;
use crate::widgets::command;
use crate::{Context, PageResult, clock, layout};

pub(crate) async fn instructions(cx: &Context) -> PageResult {
    let content = html! {
        h1 { (cx.t("Sign in")) }
        p { (cx.t("You do not need a password. To sign in, run one of these commands on a \
            computer that has joined the project.")) }
        section { h2 { (cx.t("Volunteers")) } (command(cx, "manyhands worker site")) }
        section { h2 { (cx.t("Scientists and operators")) } (command(cx, "manyhands site")) }
    };
    Ok(layout::page(cx, cx.t("Sign in"), &content))
}

/// Opening a link does not sign in yet: an attacker could send the browser to a link for their own
/// account, and link previews fetch URLs too.
pub(crate) async fn confirm(cx: &Context) -> PageResult {
    let key = cx.site.sessions.holder(Kind::Ticket, cx.field("ticket"), clock::now()).await?;
    let user = ticket_user(cx, key).await?;
    let name = user.account.map(|account| account.name).or_else(|| Some(user.host?.1));
    let content = html! {
        h1 { (cx.t("Sign in as")) " " bdi { (name.unwrap_or_default()) } }
        p { (cx.t("Continue only if you requested this link yourself just now.")) }
        form method="post" { button.main autofocus { (cx.t("Sign in")) } }
    };
    Ok(layout::page(cx, cx.t("Sign in"), &content))
}

pub(crate) async fn sign_in(cx: &Context) -> PageResult {
    let (sessions, now) = (&cx.site.sessions, clock::now());
    let user = ticket_user(cx, sessions.take(Kind::Ticket, cx.field("ticket"), now).await?).await?;
    sessions.take(Kind::Session, cx.cookie("session"), now).await?;
    let session = sessions.issue(Kind::Session, user.key, now).await?;
    let landing_page = match user.account.map(|account| account.rank) {
        Some(Some(_rank)) => "/operate",
        Some(None) => "/jobs?of=me",
        None => "/me",
    };
    Ok((cx.set_cookie("session", &session), Redirect::to(landing_page)).into_response())
}

pub(crate) async fn sign_out(cx: &Context) -> PageResult {
    cx.site.sessions.take(Kind::Session, cx.cookie("session"), clock::now()).await?;
    Ok((cx.set_cookie("session", ""), Redirect::to("/")).into_response())
}

async fn ticket_user(cx: &Context, key: Option<PublicKey>) -> Result<User, Status> {
    let expired = cx.t("This link was used already, or is older than five minutes.");
    let user = cx.find_user(key.ok_or_else(|| Status::unauthenticated(expired))?).await?;
    user.ok_or_else(|| Status::permission_denied(cx.t("This key was revoked.")))
}
