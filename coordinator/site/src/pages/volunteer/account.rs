//! A volunteer's account: adding a computer, the recovery code, merging, and signing in on a phone.
//! A new secret is shown once, in the response to the form that created it.

use axum::response::{IntoResponse as _, Response};
use manyhands_core::api::refusal::LinkError;
use manyhands_core::host::volunteer::{CodeKind, Volunteer};
use manyhands_core::internal::AccountAction;
use manyhands_core::store::Store as _;
use maud::{Markup, html};
use tonic::Status;

use super::record::Record;
use crate::pages::join;
use crate::sessions::{Holder, Kind};
use crate::widgets::{action_button, command, date_time, field, form, qr_code};
use crate::{Context, PageResult, background, clock, codes, layout};

pub(super) async fn volunteer(cx: &Context) -> Result<Volunteer, Status> {
    let id = cx.require_volunteer()?;
    cx.site.read_store(move |store| store.volunteer(id)).await?.ok_or_else(|| cx.not_found())
}

/// The note that replaces the forms of an account that an invite named.
pub(super) fn managed_note(cx: &Context) -> Markup {
    html! { p.faint { (cx.t("The grid's operator manages this account's computers. Ask them to add \
    or remove one.")) } }
}

pub(crate) async fn page(cx: &Context) -> PageResult {
    let owner = volunteer(cx).await?;
    let content = html! {
        h1 { (cx.t("Account")) }
        @if owner.name.is_some() { (managed_note(cx)) } @else { (forms(cx, &owner)) }
        section {
            h2 { (cx.t("Sign in on your phone")) }
            (action_button("phone", cx.t("Show a QR code")))
        }
    };
    Ok(layout::page(cx, cx.t("Account"), &content))
}

fn forms(cx: &Context, owner: &Volunteer) -> Markup {
    let now = cx.site.grid.engine_time();
    let has_link = owner.link.is_some_and(|(_, expires_at)| expires_at > now);
    html! {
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
            @if let Some(first) = owner.first_code.filter(|first| now < first.until) { p.sentence {
                (cx.format("Computer no. {} created this code. Until {}, computers that joined \
                    before it can replace the code without entering it.",
                    &[&first.by.to_string(), &date_time(first.until)]))
            } }
            form method="post" {
                (codes::recovery_field(cx, owner))
                div.buttons {
                    button name="act" value="recovery" { (cx.t("Create a recovery code")) }
                    @if owner.recovery.is_some() {
                        button name="act" value="revoke-recovery" {
                            (cx.t("Revoke the current code"))
                        }
                    }
                }
            }
        }
        section #merge {
            h2 { (cx.t("Merge the two accounts")) }
            p { (cx.t("Do you have a second account, on another computer or in a browser tab? \
                Paste its recovery code here. If it has none, choose “Add a computer” there, and \
                paste the link.")) }
            (form("check", cx.t("Continue"), &field(cx.t("Link or recovery code"), "code", "")))
        }
    }
}

pub(crate) async fn handle(cx: &Context) -> PageResult {
    let (title, content) = match cx.field("act") {
        "link" => (cx.t("Add a computer"), link(cx).await?),
        "recovery" => return recovery(cx).await,
        "phone" => (cx.t("Sign in on your phone"), phone(cx).await?),
        "check" => (cx.t("Merge the two accounts"), confirm_merge(cx).await?),
        "merge" => return merge(cx).await,
        action => {
            let kind = match action {
                "revoke-link" => CodeKind::Link,
                "revoke-recovery" => CodeKind::Recovery,
                _ => return Err(cx.not_found()),
            };
            let action = AccountAction::SetCode { kind, code: None, invite: None };
            codes::change_account(cx, action).await?;
            return redirect(cx, "/me/account").await;
        }
    };
    Ok(result_page(cx, title, &content))
}

fn result_page(cx: &Context, title: &str, content: &Markup) -> Response {
    let back = html! { p { a href="/me" { (cx.t("Back to my page")) } } };
    layout::page(cx, title, &html! { h1 { (title) } (content) (back) })
}

/// Redirects to `path`, or to the sign-in page if the change has ended the user's session.
pub(super) async fn redirect(cx: &Context, path: &str) -> PageResult {
    let is_signed_in = cx.find_user(cx.holder()?).await?.is_some();
    Ok(layout::redirect_after_post(if is_signed_in { path } else { "/login" }))
}

async fn link(cx: &Context) -> Result<Markup, Status> {
    let link = codes::create(cx, CodeKind::Link).await?;
    let programs = cx.site.info.releases.programs().await;
    Ok(html! {
        p { (cx.t("This link works once, within 30 minutes. Whoever uses it can control your \
            account, so do not pass it on.")) }
        (join::steps::render(cx, &link, &programs))
        section {
            h2 { (cx.t("Does that computer already take part?")) }
            p { (cx.t("Then sign in there, open “Account”, and paste this link:")) }
            div #secret { (command(cx, &link.to_string())) }
        }
    })
}

async fn recovery(cx: &Context) -> PageResult {
    let code = codes::create(cx, CodeKind::Recovery).await?;
    // A session that began with the old code continues with the new one.
    let mut cookie = None;
    if let (Holder::Code(_), Some(token)) = (cx.holder()?, code.token()) {
        let holder = Holder::Code(codes::digest(token));
        let session = cx.site.sessions.issue(Kind::Session, holder, clock::now()).await?;
        cookie = Some(cx.set_cookie("session", &session));
    }
    let content = html! { section {
        p { (cx.t("Print this code, or save it in your password manager. It is shown only once, \
            and whoever has it can control your account.")) }
        div #secret { (command(cx, &code.to_string())) }
        p { (cx.t("Enter it on this site's sign-in page, or restore your account on a new \
            computer:")) }
        (command(cx, &format!("manyhands worker --join '{code}'")))
        p { button type="button" hidden data-print { (cx.t("Print")) } }
    } };
    Ok((cookie, result_page(cx, cx.t("Recovery code"), &content)).into_response())
}

async fn phone(cx: &Context) -> Result<Markup, Status> {
    let link = cx.site.sessions.link_for(cx.holder()?, false, clock::now()).await?;
    Ok(html! { section {
        p { (cx.t("Scan this code with your phone. It works once, within five minutes.")) }
        (qr_code(&link, cx.t("Sign in on your phone")))
        div #secret { (command(cx, &link)) }
    } })
}

async fn confirm_merge(cx: &Context) -> Result<Markup, Status> {
    let code = codes::entered(cx, "code")?;
    let owner = volunteer(cx).await?;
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
        p { (cx.t("If this account has several computers, the merge waits seven days, in which \
            any of them can cancel it. A recovery code that is older than that makes it \
            immediate.")) }
        form method="post" {
            input type="hidden" name="code" value=(cx.field("code"));
            (codes::recovery_field(cx, &owner))
            button.grave name="act" value="merge" { (cx.t("Merge the two accounts")) }
        }
    } })
}

async fn merge(cx: &Context) -> PageResult {
    codes::change_account(cx, AccountAction::Merge(codes::entered(cx, "code")?)).await?;
    background::apply_merges(&cx.site).await?;
    redirect(cx, "/me").await
}
