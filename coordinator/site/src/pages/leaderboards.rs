//! The leaderboards of volunteers, of teams, and of one team's members.

use manyhands_core::internal::access::rules;
use maud::{Markup, html};

use crate::community::totals::{PAGE_SIZE, Period};
use crate::community::{profiles, totals};
use crate::widgets::{confirm_form, credits, field, next_page, number, table, tabs};
use crate::{Context, PageResult, clock, layout};

pub(crate) async fn volunteers(cx: &Context) -> PageResult {
    members(cx, None).await
}

pub(crate) async fn teams(cx: &Context) -> PageResult {
    if !cx.field("team").is_empty() {
        return members(cx, Some(cx.field("team"))).await;
    }
    let period = period(cx);
    let skip = cx.number("from")?.unwrap_or(0);
    let search = cx.line("name")?;
    let teams = cx.site.community.read(move |db| totals::teams(db, period, &search, skip)).await?;
    let rows = html! {
        @for ((name, members, totals), rank) in teams.iter().zip(u64::from(skip) + 1..) { tr {
            (rank_cell(cx, rank)) td { (team_link(name)) }
            td { (credits(cx, totals.credit)) } td { (number(*members)) }
        } }
    };
    let titles = [cx.t("Rank"), cx.t("Team"), cx.t("Credits"), cx.t("Members")];
    let content = html! {
        h1 { (cx.t("Teams")) }
        (leaderboard(cx, &titles, &rows, skip, teams.len()))
        p.faint { (cx.t("Volunteers can join or create a team on their own page. A team's credit \
            is the total of its current members.")) }
    };
    Ok(layout::page(cx, cx.t("Teams"), &content))
}

/// Lists all volunteers, or the members of `team`.
async fn members(cx: &Context, team: Option<&str>) -> PageResult {
    let period = period(cx);
    let skip = cx.number("from")?.unwrap_or(0);
    let search = cx.line("name")?;
    let filter = team.map(str::to_owned);
    let community = &cx.site.community;
    let leaders =
        community.read(move |db| totals::leaders(db, period, filter.as_deref(), &search, skip));
    let leaders = leaders.await?;
    let title = match team {
        Some(_) => &leaders.first().ok_or_else(|| cx.not_found())?.1.team,
        None => cx.t("Volunteers"),
    };
    let rows = html! {
        @for ((id, profile, totals), rank) in leaders.iter().zip(u64::from(skip) + 1..) {
            @let is_user = cx.volunteer() == Some(*id);
            tr.own[is_user] {
                (rank_cell(cx, rank))
                td {
                    @if profile.name.is_empty() { span.faint { (cx.t("Anonymous")) } }
                    @else { a href={ "/volunteers/" (id.0) } { bdi { (profile.name) } } }
                    @if is_user { " " (cx.t("(you)")) }
                }
                td { (credits(cx, totals.credit)) }
                @if team.is_none() { td { (team_link(&profile.team)) } }
            }
        }
    };
    let titles = [cx.t("Rank"), cx.t("Name"), cx.t("Credits"), cx.t("Team")];
    let titles = &titles[..titles.len() - usize::from(team.is_some())];
    let content = html! {
        h1 { bdi { (title) } }
        (leaderboard(cx, titles, &rows, skip, leaders.len()))
        @if team.is_some() && cx.volunteer().is_some() { form method="post" action="/me" {
            button.main name="team" value=(title) { (cx.t("Join this team")) }
        } }
        @if team.is_some() && cx.may(rules::OPERATE) {
            @let warning = cx.t("The team's members keep their credit.");
            (confirm_form("dissolve", cx.t("Dissolve the team"), warning, &html! {}))
        }
    };
    Ok(layout::page(cx, title, &content))
}

/// Lets an operator remove a team with an unacceptable name.
pub(crate) async fn dissolve_team(cx: &Context) -> PageResult {
    let by = cx.key()?;
    let team = cx.line("team")?;
    cx.site.community.write(move |db| profiles::dissolve_team(db, &team)).await?;
    tracing::info!(%by, team = cx.field("team"), "an administrator dissolved a team");
    Ok(layout::redirect_after_post("/teams"))
}

fn period(cx: &Context) -> Period {
    match cx.field("period") {
        "day" => Period::day(clock::now()),
        "month" => Period::month(clock::now()),
        _ => Period::ALL,
    }
}

/// Search results show no rank, since a position in a filtered list is not a rank.
fn rank_cell(cx: &Context, rank: u64) -> Markup {
    html! { td { @if cx.field("name").is_empty() { (rank) } @else { "–" } } }
}

fn leaderboard(cx: &Context, titles: &[&str], rows: &Markup, skip: u32, count: usize) -> Markup {
    let periods = [("", cx.t("All time")), ("month", cx.t("This month")), ("day", cx.t("Today"))];
    let next = (count == usize::from(PAGE_SIZE)).then(|| skip.saturating_add(PAGE_SIZE.into()));
    html! {
        (tabs(cx, "period", &periods))
        @if cx.field("team").is_empty() { form role="search" {
            (field(cx.t("Name"), "name", cx.field("name")))
            button name="period" value=(cx.field("period")) { (cx.t("Search")) }
        } }
        section { (table(cx, cx.t("Verified work"), titles, rows)) (next_page(cx, next)) }
    }
}

/// A link to a team's page, or nothing for an empty name.
pub(super) fn team_link(name: &str) -> Markup {
    let query: String = form_urlencoded::byte_serialize(name.as_bytes()).collect();
    html! { @if !name.is_empty() { a href={ "/teams?team=" (query) } { bdi { (name) } } } }
}
