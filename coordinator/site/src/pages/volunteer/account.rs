//! A volunteer's account: adding a computer, the recovery code, merging, and signing in on a phone.
//! A new secret is shown once, in the response to the form that created it.

use manyhands_core::api::command::{Command, Merge};
use manyhands_core::api::refusal::LinkError;
use manyhands_core::host::volunteer::{CodeKind, Volunteer};
use manyhands_core::store::Store as _;
use maud::{Markup, html};
use tonic::Status;

use super::record::Record;
use crate::pages::join;
use crate::widgets::{action_button, command, field, form, qr_code};
use crate::{Context, PageResult, background, clock, codes, layout};

async fn volunteer(cx: &Context) -> Result<Volunteer, Status> {
    let id = cx.require_volunteer()?;
    cx.site.read_store(move |store| store.volunteer(id)).await?.ok_or_else(|| cx.not_found())
}

pub(super) async fn has_recovery(cx: &Context) -> Result<bool, Status> {
    Ok(volunteer(cx).await?.recovery.is_some())
}

pub(crate) async fn page(cx: &Context) -> PageResult {
    let Volunteer { link, recovery, .. } = volunteer(cx).await?;
    let has_link = link.is_some_and(|(_, expires_at)| expires_at > cx.site.grid.engine_time());
    let content = html! {
        h1 { (cx.t("Account")) }
        section {
            h2 { (cx.t("Add a computer")) }
            p { (cx.t("You get a link that adds one computer to this account. It is valid for 30 \
                minutes.")) }
            div.buttons {
                (action_button("link", cx.t("Create a link")))
                @if has_link { (action_button("revoke-link", cx.t("Revoke the current link"))) }
            }
        }
        section #recovery {
            h2 { (cx.t("Recovery code")) }
            p { (cx.t("With this code, you can sign in and add computers even if you lose all of \
                them. A new code replaces the old one.")) }
            div.buttons {
                (action_button("recovery", cx.t("Create a recovery code")))
                @if recovery.is_some() {
                    (action_button("revoke-recovery", cx.t("Revoke the current code")))
                }
            }
        }
        section #merge {
            h2 { (cx.t("Merge the two accounts")) }
            p { (cx.t("Do you have a second account, on another computer or in a browser tab? \
                Choose “Add a computer” there, and paste the link here.")) }
            (form("check", cx.t("Continue"), &field(cx.t("Link or recovery code"), "code", "")))
        }
        section {
            h2 { (cx.t("Sign in on your phone")) }
            (action_button("phone", cx.t("Show a QR code")))
        }
    };
    Ok(layout::page(cx, cx.t("Account"), &content))
}

pub(crate) async fn handle(cx: &Context) -> PageResult {
    let (title, content) = match cx.field("act") {
        "link" => (cx.t("Add a computer"), link(cx).await?),
        "recovery" => (cx.t("Recovery code"), recovery(cx).await?),
        "phone" => (cx.t("Sign in on your phone"), phone(cx).await?),
        "check" => (cx.t("Merge the two accounts"), confirm_merge(cx).await?),
        "merge" => return merge(cx).await,
        action => {
            let kind = match action {
                "revoke-link" => CodeKind::Link,
                "revoke-recovery" => CodeKind::Recovery,
                _ => return Err(cx.not_found()),
            };
            codes::revoke(cx, kind).await?;
            return Ok(layout::redirect_after_post("/me/account"));
        }
    };
    let back = html! { p { a href="/me" { (cx.t("Back to my page")) } } };
    Ok(layout::page(cx, title, &html! { h1 { (title) } (content) (back) }))
}

async fn link(cx: &Context) -> Result<Markup, Status> {
    let link = codes::create(cx, CodeKind::Link).await?;
    Ok(html! {
        p { (cx.t("This link works once, within 30 minutes. Whoever uses it can control your \
            account, so do not pass it on.")) }
        (join::steps(cx, &link))
        section {
            h2 { (cx.t("Does that computer already take part?")) }
            p { (cx.t("Then sign in there, open “Account”, and paste this link:")) }
            div #secret { (command(cx, &link.to_string())) }
        }
    })
}

async fn recovery(cx: &Context) -> Result<Markup, Status> {
    let code = codes::create(cx, CodeKind::Recovery).await?;
    Ok(html! { section {
        p { (cx.t("Print this code, or save it in your password manager. It is shown only once, \
            and whoever has it can control your account.")) }
        div #secret { (command(cx, &code.to_string())) }
        p { (cx.t("Enter it on this site's sign-in page, or restore your account on a new \
            computer:")) }
        (command(cx, &format!("manyhands worker --join '{code}'")))
        p { button type="button" hidden data-print { (cx.t("Print")) } }
    } })
}

async fn phone(cx: &Context) -> Result<Markup, Status> {
    let link = cx.site.sessions.link(cx.key()?, false, clock::now()).await?;
    Ok(html! { section {
        p { (cx.t("Scan this code with your phone. It works once, within five minutes.")) }
        (qr_code(&link, cx.t("Sign in on your phone")))
        div #secret { (command(cx, &link)) }
    } })
}

async fn confirm_merge(cx: &Context) -> Result<Markup, Status> {
    let code = codes::entered(cx)?;
    let other = cx.site.read_store(move |store| store.volunteer_by_code(&code)).await?;
    let other =
        other.ok_or_else(|| Status::failed_precondition(LinkError::UnknownCode.to_string()))?;
    let record = Record::read(cx, other.id).await?;
    let name = Some(record.profile.name.as_str()).filter(|name| !name.is_empty());
    Ok(html! { section.stack {
        h2 { bdi { (name.unwrap_or_else(|| cx.t("Anonymous"))) } }
        (record.figures(cx))
        p { (cx.t("Continue only if this account is yours too. It gets your computers and their \
            credit, and can control them. This cannot be undone.")) }
        p { (cx.t("That account keeps its name and team. Units that only these two accounts \
            have confirmed are checked again by somebody else.")) }
        form method="post" {
            input type="hidden" name="code" value=(cx.field("code"));
            button.grave name="act" value="merge" { (cx.t("Merge the two accounts")) }
        }
    } })
}

async fn merge(cx: &Context) -> PageResult {
    let merge = Merge { by: cx.engine_key()?, code: codes::entered(cx)? };
    cx.site.grid.execute(Command::Merge(merge)).await?;
    background::apply_merges(&cx.site).await?;
    Ok(layout::redirect_after_post("/me"))
}
