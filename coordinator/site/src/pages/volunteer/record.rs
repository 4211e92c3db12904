//! A volunteer's statistics, badges and papers.

use manyhands_core::base::id::VolunteerId;
use manyhands_core::base::time::Timestamp;
use manyhands_core::credit::MicroCredits;
use manyhands_core::credit::badge::{Badge, Merits};
use maud::{Markup, html};
use tonic::Status;

use crate::community::papers::Paper;
use crate::community::totals::{Period, Totals};
use crate::community::{Profile, papers, profiles, totals};
use crate::pages::leaderboards::team_link;
use crate::widgets::{computing_time, credits, figures, number, paper_list};
use crate::{Context, chart, clock};

pub(super) struct Record {
    pub(super) profile: Profile,
    pub(super) papers: Vec<Paper>,
    /// The totals that determine badges.
    merits: Merits,
    results: u64,
    rank: u64,
    days: Vec<MicroCredits>,
    now: Timestamp,
}

impl Record {
    pub(super) async fn read(cx: &Context, id: VolunteerId) -> Result<Self, Status> {
        let summary = cx.site.community.read(move |db| {
            let Totals { credit, results } = totals::get(db, id, Period::ALL)?;
            let (papers, jobs) = (papers::for_volunteer(db, id)?, totals::job_count(db, id)?);
            let merits = Merits { credit, jobs, papers: papers.len() as u64 };
            let (profile, rank) = (profiles::get(db, id)?, totals::count_above(db, credit)? + 1);
            let now = clock::now();
            let days = totals::daily_credit(db, id, now)?;
            Ok(Self { profile, papers, merits, results, rank, days, now })
        });
        summary.await
    }

    /// `history` is the list of jobs.
    pub(super) fn render(&self, cx: &Context, history: &Markup) -> Markup {
        let team = &self.profile.team;
        html! {
            section.stack {
                (self.figures(cx))
                p.faint { (cx.t("Computing time is what a typical core needs for the same work.")) }
                (self.badges(cx))
                @if let Some(next) = self.merits.next_credits() {
                    p.faint { (cx.t("Next badge")) ": " (title(cx, Badge::Credits(next))) }
                }
                @if !team.is_empty() { p { (cx.t("Team")) ": " (team_link(team)) } }
                (chart::daily_credit(cx, &self.days, self.now))
            }
            (paper_list(cx, &self.papers))
            (history)
        }
    }

    pub(super) fn figures(&self, cx: &Context) -> Markup {
        figures(&[
            (cx.t("Verified computing time"), computing_time(cx, self.merits.credit)),
            (cx.t("Verified results"), number(self.results)),
            (cx.t("Jobs"), number(self.merits.jobs)),
            (cx.t("Rank"), if self.results > 0 { number(self.rank) } else { "–".to_owned() }),
            (cx.t("Credits"), credits(cx, self.merits.credit)),
        ])
    }

    pub(super) fn badges(&self, cx: &Context) -> Markup {
        html! { ul.badges.buttons {
            @for badge in self.merits.badges() { li.badge { (title(cx, badge)) } }
        } }
    }
}

fn title(cx: &Context, badge: Badge) -> String {
    match badge {
        Badge::FirstResult => cx.t("First result").to_owned(),
        Badge::Credits(1) => cx.t("First credit").to_owned(),
        Badge::Credits(count) => cx.format("{} credits", &[&number(count)]),
        Badge::Jobs(count) => cx.format("{} jobs", &[&number(count)]),
        Badge::Paper => cx.t("Contributed to a paper").to_owned(),
    }
}
