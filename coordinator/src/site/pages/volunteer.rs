//! A volunteer's page. Others find one only of who has chosen a name, and it says nothing of machines.

mod record;

use manyhands_core::account::rank::Rank;
use manyhands_core::base::id::VolunteerId;
use manyhands_core::base::limits::PAGE_MAX;
use manyhands_core::store::Store as _;
use maud::{Markup, html};
use tonic::Status;

use self::record::Record;
use crate::clock;
use crate::community::people::{self, Profile};
use crate::site::layout;
use crate::site::parts::{credits, day, field, form, grave, moment, table};
use crate::site::visit::{Shown, Visit};

pub(in crate::site) async fn public(v: &Visit) -> Shown {
    let record = Record::read(v, VolunteerId(v.id("volunteer")?)).await?;
    let name =
        Some(&record.profile.name).filter(|name| !name.is_empty()).ok_or_else(|| v.missing())?;
    let content = html! {
        h1 { bdi { (name) } }
        (record.shown(v))
        @if v.may(Rank::Operate) { (grave("unname", v.t("Remove the name"), v.t("The volunteer is anonymous again."), &html! {})) }
    };
    Ok(layout::page(v, name, &content))
}

/// For a name that the operator does not want on the site.
pub(in crate::site) async fn unname(v: &Visit) -> Shown {
    v.require(v.may(Rank::Operate))?;
    let (by, id) = (v.key()?, VolunteerId(v.id("volunteer")?));
    v.change(move |db| {
        people::choose(db, id, &Profile { name: String::new(), ..people::profile(db, id)? })
    })
    .await?;
    tracing::info!(%by, volunteer = id.0, "an administrator removed a volunteer's name");
    Ok(layout::done("/volunteers"))
}

pub(in crate::site) async fn own(v: &Visit) -> Shown {
    let id = v.volunteer().ok_or_else(|| v.refused())?;
    let (record, machines) = (Record::read(v, id).await?, machines(v, id).await?);
    let Profile { name, team } = &record.profile;
    let content = html! {
        h1 { (v.t("Thank you")) @if !name.is_empty() { ", " bdi { (name) } } }
        div.stack data-live { (record.shown(v)) section { h2 { (v.t("Your machines")) } (machines) } }
        section {
            h2 { (v.t("Name and team")) }
            p { (v.t("With a name, everybody sees this page, but not your machines. Empty the field, and the name is gone everywhere.")) }
            (form("both", v.t("Save"), &html! { (field(v.t("Name"), "name", name)) (field(v.t("Team to join or to start"), "team", team)) }))
        }
        p.buttons {
            a.button href="/me/certificate" { (v.t("Certificate to print")) }
            a.button href="/ledger.jsonl" { (v.t("Download the ledger")) }
        }
        p.faint { (v.fill("The ledger lists all credit, signed by the project. In it you are volunteer {}.", &[&id.0.to_string()])) }
    };
    Ok(layout::page(v, v.t("My page"), &content))
}

async fn machines(v: &Visit, id: VolunteerId) -> Result<Markup, Status> {
    let hosts: Vec<_> = v
        .grid(move |store| {
            store.hosts_of(id, PAGE_MAX)?.into_iter().map(|host| store.host(host)).collect()
        })
        .await?;
    let rows = html! {
        @for host in hosts.iter().flatten() {
            tr {
                td { bdi { (host.nickname) } }
                td {
                    @if !host.is_active() { span.bad { (v.t("gets no work")) } }
                    @else if v.ground.shared.hub.is_connected(host.id) { span.good { (v.t("here now")) } }
                    @else { time { (moment(host.seen_at)) } }
                }
                td { (credits(v, host.credit)) }
                td { (host.capabilities.slots) }
            }
        }
    };
    Ok(table(
        v,
        v.t("Your machines"),
        &[v.t("Name"), v.t("Last seen"), v.t("Credits"), v.t("Cores")],
        &rows,
    ))
}

/// A team, or both a name and a team.
pub(in crate::site) async fn choose(v: &Visit) -> Shown {
    let id = v.volunteer().ok_or_else(|| v.refused())?;
    let (name, team, is_both) = (v.line("name")?, v.line("team")?, v.field("act") == "both");
    let chosen = v.change(move |db| {
        let name = if is_both { name } else { people::profile(db, id)?.name };
        people::choose(db, id, &Profile { name, team })
    });
    chosen.await?;
    Ok(layout::done("/me"))
}

/// With any name that they like: it is kept nowhere.
pub(in crate::site) async fn certificate(v: &Visit) -> Shown {
    let id = v.volunteer().ok_or_else(|| v.refused())?;
    let (record, given, setup) = (Record::read(v, id).await?, v.line("name")?, &v.ground.setup);
    let name = if given.is_empty() { &record.profile.name } else { &given };
    let content = html! {
        section.certificate {
            @if let Some(logo) = setup.texts.logo() { img src={ "/files/" (logo) } alt=""; }
            h1 { (v.t("Certificate")) }
            p { bdi { (setup.config.name) } " " (v.t("thanks")) }
            p.name { bdi { @if name.is_empty() { (v.t("an anonymous volunteer")) } @else { (name) } } }
            p { (v.t("for computing time that was given to science.")) }
            (record.figures(v))
            (record.badges(v))
            @for paper in record.papers.iter().take(5) { p { (v.t("Used in")) ": " cite { bdi { (paper.title) } } } }
            p.faint { (day(clock::now())) " · " (setup.address) " · " (v.fill("volunteer {} of the ledger", &[&id.0.to_string()])) }
        }
        form {
            (field(v.t("Name on the certificate; it is not stored"), "name", name))
            button { (v.t("Show")) }
            button.main type="button" hidden data-print { (v.t("Print")) }
        }
    };
    Ok(layout::page(v, v.t("Certificate"), &content))
}
