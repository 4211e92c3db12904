//! Signing in and out. There are no passwords: a program that has a key asks for a link.

use axum::response::{IntoResponse as _, Redirect};
use manyhands_proto::identity::PublicKey;
use maud::html;
use tonic::Status;

use crate::clock;
use crate::rpc::status;
use crate::sessions::Kind;
use crate::site::layout;
use crate::site::parts::command;
use crate::site::visit::{Shown, Visit, Who};

pub(in crate::site) async fn how(v: &Visit) -> Shown {
    let content = html! {
        h1 { (v.t("Sign in")) }
        p { (v.t("You need no password. Run one of these on the computer that has joined, and it opens this site for you.")) }
        section { h2 { (v.t("Volunteers")) } (command(v, "manyhands worker site")) }
        section { h2 { (v.t("Scientists and operators")) } (command(v, "manyhands site")) }
    };
    Ok(layout::page(v, v.t("Sign in"), &content))
}

/// A link by itself does nothing: another site could send the browser to one of its own, and previews follow links, too.
pub(in crate::site) async fn ask(v: &Visit) -> Shown {
    let key = v.ground.shared.sessions.holder(Kind::Ticket, v.field("ticket"), clock::now());
    let who = holder(v, key.await.map_err(status::engine)?).await?;
    let name = who.account.map(|account| account.name).or_else(|| Some(who.machine?.1));
    let content = html! {
        h1 { (v.t("Sign in as")) " " bdi { (name.unwrap_or_default()) } }
        p { (v.t("Go on only if you have just asked for this link yourself.")) }
        form method="post" { button.main autofocus { (v.t("Sign in")) } }
    };
    Ok(layout::page(v, v.t("Sign in"), &content))
}

pub(in crate::site) async fn enter(v: &Visit) -> Shown {
    let (sessions, now) = (&v.ground.shared.sessions, clock::now());
    let key = sessions.take(Kind::Ticket, v.field("ticket"), now).await.map_err(status::engine)?;
    let who = holder(v, key).await?;
    sessions.take(Kind::Session, v.cookie("session"), now).await.map_err(status::engine)?;
    let session = sessions.issue(Kind::Session, who.key, now).await.map_err(status::session)?;
    let first = match who.account.map(|account| account.rank) {
        Some(Some(_rank)) => "/operate",
        Some(None) => "/jobs?of=me",
        None => "/me",
    };
    Ok((v.set_cookie("session", &session), Redirect::to(first)).into_response())
}

pub(in crate::site) async fn leave(v: &Visit) -> Shown {
    let ended = v.ground.shared.sessions.take(Kind::Session, v.cookie("session"), clock::now());
    ended.await.map_err(status::engine)?;
    Ok((v.set_cookie("session", ""), Redirect::to("/")).into_response())
}

async fn holder(v: &Visit, key: Option<PublicKey>) -> Result<Who, Status> {
    let spent = || {
        Status::unauthenticated(v.t("This link was used already, or is older than five minutes."))
    };
    v.identify(key.ok_or_else(spent)?)
        .await?
        .ok_or_else(|| Status::permission_denied(v.t("This key was revoked.")))
}
