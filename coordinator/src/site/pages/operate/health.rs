//! Whether the grid works, what it has to do, and why something waits.

use std::sync::atomic::Ordering;

use manyhands_core::account::rank::Rank;
use manyhands_core::api::command::Command;
use manyhands_core::base::id::JobId;
use manyhands_core::base::limits::JOBS_OPEN_MAX;
use manyhands_core::base::size::Size;
use manyhands_core::job::Job;
use manyhands_core::store::Store as _;
use manyhands_proto::v1::admin_server::Admin as _;
use manyhands_proto::v1::{self, why_request::About};
use maud::{Markup, html};
use tonic::Status;

use super::frame;
use crate::site::layout;
use crate::site::pages::jobs;
use crate::site::parts::{facts, field, figures, form, moment, number, sentence};
use crate::site::visit::{Shown, Visit};

/// With less room on the disk, the page warns.
const ROOM_BYTES_MIN: u64 = 1 << 30;

pub(in crate::site) async fn page(v: &Visit) -> Shown {
    v.require(v.may(Rank::Look))?;
    let shared = &v.ground.shared;
    // A question that changes nothing goes all the way to the disk.
    let failure = shared.engine.ask(Command::Foresee(JobId(0))).await.err();
    let (open, last, ledger) = v
        .grid(|store| {
            Ok((store.jobs_open(JOBS_OPEN_MAX)?, store.last_ids()?, store.ledger_head()?))
        })
        .await?;
    let (rows, why) = (jobs::rows(v, &open[..open.len().min(jobs::PAGE)]).await?, why(v).await?);
    let room = fs4::available_space(&shared.config.data_dir).unwrap_or(0);
    let is_paused = shared.is_paused.load(Ordering::Relaxed);
    let units = |count: fn(&Job) -> u32| number(open.iter().map(count).map(u64::from).sum::<u64>());
    let now = [
        (v.t("Machines here now"), number(shared.hub.connected() as u64)),
        (v.t("Open jobs"), number(open.len() as u64)),
        (v.t("Units begun"), units(|job| job.counts.open)),
        (v.t("Units waiting"), units(|job| job.counts.waiting)),
        (v.t("Units failed"), units(|job| job.counts.failed)),
    ];
    let more = [
        (v.t("Running since"), moment(shared.started_at)),
        (v.t("Room on the disk"), Size(room).to_string()),
        (v.t("Machines that ever joined"), number(last.host)),
        (v.t("Rows of the ledger"), number(ledger.rows)),
    ];
    let (act, label) = if is_paused {
        ("resume", v.t("Give out work again"))
    } else {
        ("pause", v.t("Pause for maintenance"))
    };
    let content = html! {
        section data-live {
            @if let Some(failure) = failure { p.bad lang="en" { (failure) } }
            @else if is_paused { p.bad { (v.t("Paused: machines finish what they have, and get no more.")) } }
            @else { p.good { (v.t("The coordinator gives out work and keeps results.")) } }
            @if room < ROOM_BYTES_MIN { p.bad { (v.t("The disk is nearly full.")) } }
            (figures(&now))
            (facts(&more))
            @if v.may(Rank::Operate) { (form(act, label, &html! {})) }
        }
        section { h2 { (v.t("Why does it wait?")) } (why) }
        section data-live { h2 { (v.t("Open jobs")) } (rows) }
    };
    Ok(frame::page(v, v.t("Health"), &content))
}

/// The question, and its answer if it was asked.
async fn why(v: &Visit) -> Result<Markup, Status> {
    let about = match (v.number("job")?, v.number("unit")?) {
        (Some(job), Some(unit)) => Some(About::Unit(v1::UnitRef { job, unit })),
        (job, _) => job.map(About::Job),
    };
    let mut said = None;
    if let Some(about) = about {
        said = Some(v.why(about).await.unwrap_or_else(|status| status.message().to_owned()));
    }
    Ok(html! {
        form {
            (field(v.t("Number of a job"), "job", v.field("job")))
            (field(v.t("Number of a unit (optional)"), "unit", v.field("unit")))
            button { (v.t("Show")) }
        }
        @if let Some(said) = said { (sentence(&said)) }
    })
}

pub(in crate::site) async fn pause(v: &Visit) -> Shown {
    v.admin().pause(v.call(v1::PauseRequest { paused: v.field("act") == "pause" })?).await?;
    Ok(layout::done("/operate"))
}
