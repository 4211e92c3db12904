//! The health page: the grid's status and load, and why a job or unit is waiting.

use manyhands_core::base::limits::JOBS_OPEN_MAX;
use manyhands_core::base::size::Size;
use manyhands_core::internal::access::rules;
use manyhands_core::job::Job;
use manyhands_core::store::Store as _;
use manyhands_proto::v1;
use manyhands_proto::v1::why_request::About;
use maud::{Markup, html};
use tonic::Status;

use super::{frame, setup};
use crate::pages::jobs;
use crate::widgets::{action_button, date_time, facts, field, figures, number, sentence};
use crate::{Context, PageResult, layout};

/// The page warns when less disk space is free.
const FREE_BYTES_MIN: u64 = 1 << 30;

pub(crate) async fn page(cx: &Context) -> PageResult {
    let grid = &cx.site.grid;
    let info = &cx.site.info;
    let failure = grid.check_engine().await.err();
    let rows = cx.site.read_store(|store| {
        Ok((store.jobs_open(JOBS_OPEN_MAX)?, store.last_ids()?, store.ledger_head()?))
    });
    let (open, last, ledger) = rows.await?;
    let job_list = jobs::rows(cx, &open[..open.len().min(jobs::PAGE_SIZE)]).await?;
    let why_form = why_form(cx).await?;
    let setup = setup::render(cx).await?;
    let is_paused = grid.is_paused();
    let free_bytes = fs4::available_space(&info.data_dir).unwrap_or(0);
    let units = |count: fn(&Job) -> u32| number(open.iter().map(count).map(u64::from).sum::<u64>());
    let load = [
        (cx.t("Machines online"), number(grid.connected_hosts())),
        (cx.t("Open jobs"), number(open.len() as u64)),
        (cx.t("Units in progress"), units(|job| job.counts.open)),
        (cx.t("Units waiting"), units(|job| job.counts.waiting)),
        (cx.t("Units failed"), units(|job| job.counts.failed)),
    ];
    let details = [
        (cx.t("Running since"), date_time(info.started_at)),
        (cx.t("Free disk space"), Size(free_bytes).to_string()),
        (cx.t("Hosts ever enrolled"), number(last.host)),
        (cx.t("Ledger rows"), number(ledger.rows)),
    ];
    let toggle = match is_paused {
        true => action_button("resume", cx.t("Resume assigning work")),
        false => action_button("pause", cx.t("Pause for maintenance")),
    };
    let content = html! {
        section data-live {
            @if let Some(failure) = failure { p.bad lang="en" { (failure.message()) } }
            @else if is_paused {
                p.bad { (cx.t("Paused: hosts finish their current units and get no new ones.")) }
            } @else { p.good { (cx.t("The coordinator is assigning work and storing results.")) } }
            @if free_bytes < FREE_BYTES_MIN { p.bad { (cx.t("The disk is nearly full.")) } }
            (figures(&load)) (facts(&details))
            @if cx.may(rules::OPERATE) { (toggle) }
        }
        section #setup { (setup) }
        section { h2 { (cx.t("Why is a job waiting?")) } (why_form) }
        section data-live { h2 { (cx.t("Open jobs")) } (job_list) }
    };
    Ok(frame::page(cx, cx.t("Health"), &content))
}

/// The equivalent of `manyhands why`: a form, and the explanation once it is submitted.
async fn why_form(cx: &Context) -> Result<Markup, Status> {
    let subject = match (cx.number("job")?, cx.number("unit")?) {
        (Some(job), Some(unit)) => Some(About::Unit(v1::UnitRef { job, unit })),
        (job, _) => job.map(About::Job),
    };
    let mut explanation = html! {};
    if let Some(subject) = subject {
        let text = cx.explain(subject).await.unwrap_or_else(|status| status.message().to_owned());
        explanation = sentence(&text);
    }
    Ok(html! {
        form {
            (field(cx.t("Job number"), "job", cx.field("job")))
            (field(cx.t("Unit number (optional)"), "unit", cx.field("unit")))
            button { (cx.t("Show")) }
        }
        (explanation)
    })
}

pub(crate) async fn pause(cx: &Context) -> PageResult {
    let request =
        cx.request("Admin/Pause", v1::PauseRequest { paused: cx.field("act") == "pause" })?;
    cx.site.grid.admin().pause(request).await?;
    Ok(layout::redirect_after_post("/operate"))
}
