//! The first page: what the project is for, and what became of it.

use manyhands_core::store::Store as _;
use maud::html;

use super::counters::Counters;
use super::{compute, jobs, news};
use crate::clock;
use crate::community::papers;
use crate::community::work::{self, EVERYBODY};
use crate::site::parts::used_in;
use crate::site::visit::{Shown, Visit};
use crate::site::{chart, layout, markdown};

/// News, jobs and papers that are shown here.
const FEW: usize = 3;

pub(in crate::site) async fn page(v: &Visit) -> Shown {
    let (open, latest) =
        v.grid(|store| Ok((store.jobs_open(FEW)?, store.jobs(None, None, FEW)?))).await?;
    let (heading, jobs) =
        if open.is_empty() { (v.t("Computed last"), latest) } else { (v.t("Computed now"), open) };
    let (jobs, counters, now) =
        (jobs::rows(v, &jobs).await?, Counters::read(v).await?, clock::now());
    let (days, mut papers) =
        v.community(move |db| Ok((work::days(db, EVERYBODY, now)?, papers::latest(db)?))).await?;
    papers.dedup_by(|one, other| one.title == other.title);
    papers.truncate(FEW);
    let (texts, name) = (&v.ground.setup.texts, &v.ground.setup.config.name);
    let about = texts.about(&v.words.code).unwrap_or_else(|| v.t("This project computes on machines that volunteers lend while they do not need them.").to_owned());
    let (about, news) = (markdown::page(&about), texts.news(FEW));
    let content = html! {
        section.about {
            @if !about.0.contains("<h1>") { h1 { bdi { (name) } } }
            (about)
            p.buttons { a.button.main href="/join" { (v.t("Lend your computer")) } (compute::offer(v)) }
        }
        section.stack data-live {
            h2 { (v.t("Verified work")) }
            (counters.shown(v))
            (chart::days(v, &days, now))
            p.faint { (v.t("One credit is a few minutes of one core. Work counts once it has passed the checks that its job asks for.")) }
        }
        div.pair {
            section data-live { h2 { (heading) } (jobs) p { a href="/jobs" { (v.t("All jobs")) } } }
            @if !news.is_empty() {
                section {
                    h2 { (v.t("News")) }
                    @for item in &news { (news::item(item, true)) }
                    p { a href="/news" { (v.t("All news")) } }
                }
            }
        }
        (used_in(v, &papers))
    };
    Ok(layout::page(v, name, &content))
}
