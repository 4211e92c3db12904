//! The home page: the project's description, statistics, jobs, news and papers.

use manyhands_core::base::limits::JOBS_OPEN_MAX;
use manyhands_core::store::Store as _;
use maud::html;

use super::counters::Counters;
use super::{compute, jobs, news};
use crate::community::totals::ALL_VOLUNTEERS;
use crate::community::{papers, totals};
use crate::widgets::{farewell, paper_list};
use crate::{Context, PageResult, chart, clock, layout, markdown};

/// The length of each list on the page.
const ITEMS_MAX: usize = 3;

pub(crate) async fn page(cx: &Context) -> PageResult {
    let site = &cx.site;
    let open = site.read_store(|db| db.jobs_open(JOBS_OPEN_MAX)).await?;
    let open: Vec<_> = open.into_iter().filter(|job| cx.may_see(job)).take(ITEMS_MAX).collect();
    let (title, jobs) = match open.is_empty() {
        true => (cx.t("Recent jobs"), cx.list_jobs((None, None), ITEMS_MAX).await?),
        false => (cx.t("Running jobs"), open),
    };
    let (jobs, counters) = (jobs::rows(cx, &jobs).await?, Counters::read(cx).await?);
    let now = clock::now();
    let days = site.community.read(move |db| totals::daily_credit(db, ALL_VOLUNTEERS, now)).await?;
    let mut papers = site.community.read(papers::latest).await?;
    papers.dedup_by(|a, b| a.title == b.title);
    papers.truncate(ITEMS_MAX);
    let about = site.content.text("about", &cx.language.code);
    let about = markdown::render(about.as_deref().unwrap_or_else(|| layout::tagline(cx)));
    let news = site.content.news(ITEMS_MAX);
    let join = html! { a.button.main href="/join" { (cx.t("Lend your computer")) } };
    let content = html! {
        section.about {
            @if !about.0.contains("<h1>") { h1 { bdi { (site.config.name) } } }
            (about)
            @if let Some(notice) = farewell(cx) { (notice) }
            @else { p.buttons { (join) (compute::button(cx)) } }
        }
        section.stack data-live {
            h2 { (cx.t("Verified work")) }
            (counters.render(cx))
            (chart::daily_credit(cx, &days, now))
            p.faint { (cx.t("One credit equals a few minutes of computing on one core. Work earns \
                credit once it has been verified.")) }
        }
        div.pair {
            section data-live { h2 { (title) } (jobs) p { a href="/jobs" { (cx.t("All jobs")) } } }
            @if !news.is_empty() { section {
                h2 { (cx.t("News")) }
                @for item in &news { (news::article(item, true)) }
                p { a href="/news" { (cx.t("All news")) } }
            } }
        }
        (paper_list(cx, &papers))
    };
    Ok(layout::page(cx, &site.config.name, &content))
}
