//! What a volunteer has done, and what it was used in.

use manyhands_core::base::id::VolunteerId;
use manyhands_core::base::time::Timestamp;
use manyhands_core::credit::MicroCredits;
use manyhands_core::credit::badge::{Badge, Merits};
use manyhands_core::job::Job;
use manyhands_core::store::Store as _;
use maud::{Markup, html};
use tonic::Status;

use crate::clock;
use crate::community::papers::{self, Paper};
use crate::community::people::{self, Profile};
use crate::community::work::{self, Period, Work};
use crate::site::chart;
use crate::site::pages::boards::team;
use crate::site::parts::{credits, figures, number, table, used_in};
use crate::site::visit::Visit;

/// See the module.
pub(super) struct Record {
    pub(super) profile: Profile,
    pub(super) papers: Vec<Paper>,
    merits: Merits,
    results: u64,
    place: u64,
    days: Vec<MicroCredits>,
    now: Timestamp,
    jobs: Vec<(Job, Work)>,
}

impl Record {
    pub(super) async fn read(v: &Visit, id: VolunteerId) -> Result<Self, Status> {
        let sums = v.community(move |db| {
            let (Work { credit, results }, now) = (work::of(db, id, Period::ALL)?, clock::now());
            let (papers, (jobs, last)) = (papers::helped_by(db, id)?, work::jobs(db, id)?);
            let merits = Merits { credit, jobs, papers: papers.len() as u64 };
            let (profile, place, days) =
                (people::profile(db, id)?, work::above(db, credit)? + 1, work::days(db, id, now)?);
            Ok((
                Self { profile, papers, merits, results, place, days, now, jobs: Vec::new() },
                last,
            ))
        });
        let (mut record, last) = sums.await?;
        let whole = v.grid(move |store| {
            for (job, work) in last {
                record.jobs.extend(store.job(job)?.map(|job| (job, work)));
            }
            Ok(record)
        });
        whole.await
    }

    pub(super) fn shown(&self, v: &Visit) -> Markup {
        let jobs = html! {
            @for (job, work) in &self.jobs {
                tr {
                    td {
                        @if job.deleted_at.is_some() { span.faint { (v.t("deleted")) } }
                        @else { a href={ "/jobs/" (job.id) } { bdi { (job.name) } } }
                    }
                    td { (number(work.results)) }
                    td { (credits(v, work.credit)) }
                }
            }
        };
        html! {
            section.stack {
                (self.figures(v))
                (self.badges(v))
                @if let Some(next) = self.merits.next_credits() { p.faint { (v.t("Next badge")) ": " (title(v, Badge::Credits(next))) } }
                @if !self.profile.team.is_empty() { p { (v.t("Team")) ": " (team(&self.profile.team)) } }
                (chart::days(v, &self.days, self.now))
            }
            (used_in(v, &self.papers))
            section { h2 { (v.t("Computed last")) } (table(v, v.t("Jobs"), &[v.t("Job"), v.t("Results"), v.t("Credits")], &jobs)) }
        }
    }

    pub(super) fn figures(&self, v: &Visit) -> Markup {
        figures(&[
            (v.t("Credits"), credits(v, self.merits.credit)),
            (v.t("Verified results"), number(self.results)),
            (v.t("Jobs"), number(self.merits.jobs)),
            (v.t("Place"), if self.results > 0 { number(self.place) } else { "–".to_owned() }),
        ])
    }

    pub(super) fn badges(&self, v: &Visit) -> Markup {
        html! { ul.badges.buttons { @for badge in self.merits.badges() { li.badge { (title(v, badge)) } } } }
    }
}

fn title(v: &Visit, badge: Badge) -> String {
    match badge {
        Badge::FirstResult => v.t("First result").to_owned(),
        Badge::Credits(1) => v.t("First credit").to_owned(),
        Badge::Credits(count) => v.fill("{} credits", &[&number(count)]),
        Badge::Jobs(count) => v.fill("{} jobs", &[&number(count)]),
        Badge::Paper => v.t("Part of a paper").to_owned(),
    }
}
