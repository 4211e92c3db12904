//! Signing in and out. There are no passwords: the command line proves its key and gets a link.

use axum::response::{IntoResponse as _, Redirect};
use maud::html;
use tonic::Status;

use crate::context::User;
use crate::sessions::{Holder, Kind};
use crate::widgets::{command, field, form};
use crate::{Context, PageResult, clock, codes, layout};

pub(crate) async fn instructions(cx: &Context) -> PageResult {
    let content = html! {
        h1 { (cx.t("Sign in")) }
        p { (cx.t("You do not need a password. To sign in, run one of these commands on a \
            computer that has joined the project.")) }
        section { h2 { (cx.t("Volunteers")) } (command(cx, "manyhands worker site")) }
        section { h2 { (cx.t("Scientists and operators")) } (command(cx, "manyhands site")) }
        section {
            h2 { (cx.t("Lost your computer?")) }
            (form("recover", cx.t("Sign in"), &field(cx.t("Recovery code"), "code", "")))
        }
    };
    Ok(layout::page(cx, cx.t("Sign in"), &content))
}

/// Opening a link does not sign in yet: an attacker could send the browser to a link for their own
/// account, and link previews fetch URLs too.
pub(crate) async fn confirm(cx: &Context) -> PageResult {
    let holder = cx.site.sessions.holder(Kind::Ticket, cx.field("ticket"), clock::now()).await?;
    let user = ticket_user(cx, holder).await?;
    let content = html! {
        h1 { (cx.t("Sign in as")) " " bdi { (user.name) } }
        p { (cx.t("Continue only if you requested this link yourself just now.")) }
        form method="post" { button.main autofocus { (cx.t("Sign in")) } }
    };
    Ok(layout::page(cx, cx.t("Sign in"), &content))
}

pub(crate) async fn sign_in(cx: &Context) -> PageResult {
    let holder = cx.site.sessions.take(Kind::Ticket, cx.field("ticket"), clock::now()).await?;
    start_session(cx, ticket_user(cx, holder).await?).await
}

/// Signs in with a recovery code. The session needs none of the account's computers, and ends when
/// the code is replaced.
pub(crate) async fn recover(cx: &Context) -> PageResult {
    let user = cx.find_user(Holder::Code(codes::entered(cx, "code")?)).await?;
    let invalid = cx.t("This recovery code is not valid. It may have been replaced or revoked.");
    start_session(cx, user.ok_or_else(|| Status::unauthenticated(invalid))?).await
}

async fn start_session(cx: &Context, user: User) -> PageResult {
    let sessions = &cx.site.sessions;
    let now = clock::now();
    sessions.take(Kind::Session, cx.cookie("session"), now).await?;
    let session = sessions.issue(Kind::Session, user.holder, now).await?;
    Ok((cx.set_cookie("session", &session), Redirect::to(user.landing_page())).into_response())
}

pub(crate) async fn sign_out(cx: &Context) -> PageResult {
    cx.site.sessions.take(Kind::Session, cx.cookie("session"), clock::now()).await?;
    Ok((cx.set_cookie("session", ""), Redirect::to("/")).into_response())
}

async fn ticket_user(cx: &Context, holder: Option<Holder>) -> Result<User, Status> {
    let expired = cx.t("This link was used already, or is older than five minutes.");
    let user = cx.find_user(holder.ok_or_else(|| Status::unauthenticated(expired))?).await?;
    user.ok_or_else(|| Status::permission_denied(cx.t("This key was revoked.")))
}
