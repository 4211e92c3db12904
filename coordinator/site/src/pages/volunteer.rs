//! A volunteer's pages. The public page exists only if they chose a name, and omits their machines.

pub(crate) mod account;
pub(crate) mod computers;
mod history;
mod record;

use manyhands_core::base::id::VolunteerId;
use manyhands_core::internal::access::rules;
use maud::html;

use self::record::Record;
use crate::community::{Profile, accounts, profiles};
use crate::widgets::{confirm_form, day, field, form};
use crate::{Context, PageResult, clock, layout};

pub(crate) async fn public_page(cx: &Context) -> PageResult {
    let id = owner(cx).await?;
    let (record, history) = (Record::read(cx, id).await?, history::render(cx, id).await?);
    let name =
        Some(&record.profile.name).filter(|name| !name.is_empty()).ok_or_else(|| cx.not_found())?;
    let content = html! {
        h1 { bdi { (name) } }
        (record.render(cx, &history))
        @if cx.may(rules::OPERATE) {
            @let warning = cx.t("The volunteer will be anonymous again.");
            (confirm_form("unname", cx.t("Remove the name"), warning, &html! {}))
        }
    };
    Ok(layout::page(cx, name, &content))
}

/// The account of the volunteer in the path, who may have been merged into it.
async fn owner(cx: &Context) -> Result<VolunteerId, tonic::Status> {
    let id = VolunteerId(cx.id("volunteer")?);
    cx.site.community.read(move |db| accounts::owner(db, id)).await
}

/// Lets an operator remove an unacceptable name.
pub(crate) async fn remove_name(cx: &Context) -> PageResult {
    let by = cx.key()?;
    let id = owner(cx).await?;
    let hosts = cx.site.hosts_of(id).await?;
    let removal = cx.site.community.write(move |db| {
        let profile = Profile { name: String::new(), ..profiles::get(db, id)? };
        accounts::set_profile(db, id, &hosts, &profile)
    });
    removal.await?;
    tracing::info!(%by, volunteer = id.0, "an administrator removed a volunteer's name");
    Ok(layout::redirect_after_post("/volunteers"))
}

pub(crate) async fn my_page(cx: &Context) -> PageResult {
    let id = cx.require_volunteer()?;
    let (record, history) = (Record::read(cx, id).await?, history::render(cx, id).await?);
    let owner = account::volunteer(cx).await?;
    let is_managed = owner.name.is_some();
    let computers = computers::list(cx, &owner).await?;
    let Profile { name, team } = &record.profile;
    let chosen = name.clone();
    let is_shared =
        cx.site.community.read(move |db| profiles::is_name_shared(db, id, &chosen)).await?;
    let fields = html! {
        (field(cx.t("Name"), "name", name)) (field(cx.t("Team to join or create"), "team", team))
    };
    let content = html! {
        h1 { (cx.t("Thank you")) @if !name.is_empty() { ", " bdi { (name) } } }
        @if is_shared && !is_managed { p.sentence {
            (cx.t("Another volunteer has the same name. Is that you, on another computer?")) " "
            a href="/me/account#merge" { (cx.t("Merge the two accounts")) }
        } }
        section.stack {
            h2 { (cx.t("Your computers")) }
            ul.computers data-live { (computers) }
            div.buttons {
                @if !is_managed { form method="post" action="/me/account" {
                    button.main name="act" value="link" { (cx.t("Add a computer")) }
                } }
                a.button href="/me/account" { (cx.t("Account")) }
            }
            @if is_managed { (account::managed_note(cx)) }
            @else if owner.recovery.is_none() { p.faint {
                (cx.t("Without a recovery code, your account is lost with your computers' \
                    disks."))
                " "
                a href="/me/account#recovery" { (cx.t("Create a recovery code")) }
            } }
        }
        div.stack data-live { (record.render(cx, &history)) }
        section {
            h2 { (cx.t("Name and team")) }
            p { (cx.t("If you enter a name, this page becomes public, except for the list of \
                your machines. Clear the field to remove your name from this site.")) }
            p { (cx.t("Your name, team and credit are also exported to statistics sites. Clearing \
                the name unlists your computers, and asks those sites to delete your data. This \
                project cannot delete their copies.")) }
            (form("both", cx.t("Save"), &fields))
        }
        p.buttons {
            a.button href="/me/certificate" { (cx.t("Printable certificate")) }
            @if cx.may(rules::TAKE_PART) {
                a.button href="/ledger.jsonl" { (cx.t("Download the ledger")) }
            }
        }
        p.faint { (cx.format("The ledger is the project's signed record of all credit earned. You \
            appear in it as volunteer {}.", &[&id.0.to_string()])) }
    };
    Ok(layout::page(cx, cx.t("My page"), &content))
}

/// Sets the volunteer's team, and also their name if the action is `both`.
pub(crate) async fn update_profile(cx: &Context) -> PageResult {
    let id = cx.require_volunteer()?;
    let name = cx.line("name")?;
    let team = cx.line("team")?;
    let sets_name = cx.field("act") == "both";
    let hosts = cx.site.hosts_of(id).await?;
    let update = cx.site.community.write(move |db| {
        let name = if sets_name { name } else { profiles::get(db, id)?.name };
        let team = profiles::existing_team(db, team, id)?;
        accounts::set_profile(db, id, &hosts, &Profile { name, team })
    });
    update.await?;
    Ok(layout::redirect_after_post("/me"))
}

/// The certificate shows any name that the volunteer enters. That name is not stored.
pub(crate) async fn certificate(cx: &Context) -> PageResult {
    let id = cx.require_volunteer()?;
    let record = Record::read(cx, id).await?;
    let entered = cx.line("name")?;
    let site = &cx.site;
    let ledger_id = cx.format("volunteer {} in the project's credit record", &[&id.0.to_string()]);
    let name = if entered.is_empty() { &record.profile.name } else { &entered };
    let content = html! {
        section.certificate {
            @if let Some(logo) = site.content.logo() { img src={ "/files/" (logo) } alt=""; }
            h1 { (cx.t("Certificate")) }
            p { bdi { (site.config.name) } " " (cx.t("thanks")) }
            @let recipient = if name.is_empty() { cx.t("an anonymous volunteer") } else { name };
            p.name { bdi { (recipient) } }
            p { (cx.t("for donating computing time to science.")) }
            (record.figures(cx))
            (record.badges(cx))
            @for paper in record.papers.iter().take(5) {
                p { (cx.t("Used in")) ": " cite { bdi { (paper.title) } } }
            }
            p.faint { (day(clock::now())) " · " (site.address) " · " (ledger_id) }
        }
        form {
            (field(cx.t("Name on the certificate (not stored)"), "name", name))
            button { (cx.t("Show")) }
            button.main type="button" hidden data-print { (cx.t("Print")) }
        }
    };
    Ok(layout::page(cx, cx.t("Certificate"), &content))
}
