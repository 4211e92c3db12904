//! Who has done the most: volunteers, teams, and the members of one.

use manyhands_core::account::rank::Rank;
use maud::{Markup, html};

use crate::clock;
use crate::community::people;
use crate::community::work::{self, PAGE, Period};
use crate::site::layout;
use crate::site::parts::{credits, field, grave, more, number, table, tabs};
use crate::site::visit::{Shown, Visit};

pub(in crate::site) async fn volunteers(v: &Visit) -> Shown {
    members(v, None).await
}

pub(in crate::site) async fn teams(v: &Visit) -> Shown {
    if !v.field("team").is_empty() {
        return members(v, Some(v.field("team"))).await;
    }
    let (period, skip) = (period(v), v.number("from")?.unwrap_or(0));
    let sought = v.line("name")?;
    let teams = v.community(move |db| work::teams(db, period, &sought, skip)).await?;
    let rows = html! {
        @for ((name, members, work), place) in teams.iter().zip(u64::from(skip) + 1..) {
            tr { (ranked(v, place)) td { (team(name)) } td { (credits(v, work.credit)) } td { (number(*members)) } }
        }
    };
    let content = html! {
        h1 { (v.t("Teams")) }
        (board(v, &[v.t("Place"), v.t("Team"), v.t("Credits"), v.t("Members")], &rows, skip, teams.len()))
        p.faint { (v.t("Volunteers join a team, or start one, on their own page. A team has the credit of its present members.")) }
    };
    Ok(layout::page(v, v.t("Teams"), &content))
}

/// Everybody, or those of a team.
async fn members(v: &Visit, of: Option<&str>) -> Shown {
    let (period, skip, wanted) = (period(v), v.number("from")?.unwrap_or(0), of.map(str::to_owned));
    let sought = v.line("name")?;
    let leaders =
        v.community(move |db| work::leaders(db, period, wanted.as_deref(), &sought, skip)).await?;
    let title = match of {
        Some(_) => &leaders.first().ok_or_else(|| v.missing())?.1.team,
        None => v.t("Volunteers"),
    };
    let rows = html! {
        @for ((id, profile, work), place) in leaders.iter().zip(u64::from(skip) + 1..) {
            @let is_own = v.volunteer() == Some(*id);
            tr.own[is_own] {
                (ranked(v, place))
                td {
                    @if profile.name.is_empty() { span.faint { (v.t("Anonymous")) } } @else {
                        a href={ "/volunteers/" (id.0) } { bdi { (profile.name) } }
                    }
                    @if is_own { " " (v.t("(you)")) }
                }
                td { (credits(v, work.credit)) }
                @if of.is_none() { td { (team(&profile.team)) } }
            }
        }
    };
    let titles = [v.t("Place"), v.t("Name"), v.t("Credits"), v.t("Team")];
    let content = html! {
        h1 { bdi { (title) } }
        (board(v, &titles[..titles.len() - usize::from(of.is_some())], &rows, skip, leaders.len()))
        @if of.is_some() && v.volunteer().is_some() {
            form method="post" action="/me" { button.main name="team" value=(title) { (v.t("Join this team")) } }
        }
        @if of.is_some() && v.may(Rank::Operate) {
            (grave("dissolve", v.t("Dissolve the team"), v.t("Its members keep their credit."), &html! {}))
        }
    };
    Ok(layout::page(v, title, &content))
}

/// For a team whose name the operator does not want on the site.
pub(in crate::site) async fn dissolve(v: &Visit) -> Shown {
    v.require(v.may(Rank::Operate))?;
    let (by, team) = (v.key()?, v.line("team")?);
    v.change(move |db| people::dissolve(db, &team)).await?;
    tracing::info!(%by, team = v.field("team"), "an administrator dissolved a team");
    Ok(layout::done("/teams"))
}

fn period(v: &Visit) -> Period {
    match v.field("period") {
        "day" => Period::day(clock::now()),
        "month" => Period::month(clock::now()),
        _ => Period::ALL,
    }
}

/// Among those who were found by name, a position says nothing.
fn ranked(v: &Visit, place: u64) -> Markup {
    html! { td { @if v.field("name").is_empty() { (place) } @else { "–" } } }
}

fn board(v: &Visit, titles: &[&str], rows: &Markup, skip: u32, count: usize) -> Markup {
    html! {
        (tabs(v, "period", &[("", v.t("All time")), ("month", v.t("This month")), ("day", v.t("Today"))]))
        @if v.field("team").is_empty() {
            form role="search" {
                (field(v.t("Name"), "name", v.field("name")))
                button name="period" value=(v.field("period")) { (v.t("Find")) }
            }
        }
        section {
            (table(v, v.t("Verified work"), titles, rows))
            (more(v, (count == usize::from(PAGE)).then(|| skip.saturating_add(PAGE.into()))))
        }
    }
}

/// The way to a team, if this is the name of one.
pub(super) fn team(name: &str) -> Markup {
    let query: String = form_urlencoded::byte_serialize(name.as_bytes()).collect();
    html! { @if !name.is_empty() { a href={ "/teams?team=" (query) } { bdi { (name) } } } }
}
