//! The forms with which a submitter or an operator manages a job, and their handler.

use manyhands_core::job::Job;
use manyhands_proto::v1;
use maud::{Markup, html};
use tonic::Status;

use super::access::Access;
use crate::community::papers::{self, Paper};
use crate::widgets::{action_button, confirm_form, field, form};
use crate::{Context, PageResult, clock, layout};

const ADDRESS_BYTES_MAX: usize = 2_000;

/// The buttons that apply to `stages`: the job alone, or all stages of its workflow.
pub(super) fn buttons(cx: &Context, stages: &[Job]) -> Markup {
    let any = |predicate: fn(&Job) -> bool| stages.iter().any(predicate);
    html! {
        @if any(|job| job.counts.failed > 0 || job.counts.cancelled > 0) {
            (action_button("retry", cx.t("Retry failed and cancelled units")))
        }
        @if any(|job| job.held_at.is_some()) {
            (action_button("release", cx.t("Release the job")))
        } @else if any(|job| !job.is_ended() && !job.is_cancelled()) {
            (action_button("hold", cx.t("Hold the job")))
        }
        @if stages.iter().all(Job::is_ended) {
            @let warning = cx.t("This permanently deletes the job's results. Volunteers keep their \
                credit.");
            (confirm_form("delete", cx.t("Delete the job"), warning, &html! {}))
        } @else {
            @let warning = cx.t("Existing results are kept.");
            (confirm_form("cancel", cx.t("Cancel the job"), warning, &html! {}))
        }
    }
}

/// The forms for the public description. An operator can only remove it.
pub(super) fn description(cx: &Context, access: &Access, current: Option<&v1::Showcase>) -> Markup {
    let v1::Showcase { title, summary, link, .. } = &current.cloned().unwrap_or_default();
    let fields = html! {
        (field(cx.t("Title"), "title", title)) (field(cx.t("Summary"), "summary", summary))
        (field(cx.t("Web address"), "link", link))
    };
    html! { @if access.is_submitter || current.is_some() { section {
        h2 { (cx.t("Public description")) }
        p { (cx.t("Everybody sees this, on the site and on the computers that run the job.")) }
        @if access.is_submitter { (form("describe", cx.t("Save"), &fields)) }
        @if current.is_some() { (action_button("undescribe", cx.t("Remove the description"))) }
    } } }
}

/// The forms to cite a paper and to publish the results.
pub(super) fn sharing(cx: &Context, access: &Access, paper: Option<&Paper>) -> Markup {
    let (title, address) = paper.map_or(("", ""), |paper| (&paper.title, &paper.address));
    let fields = html! {
        (field(cx.t("Title of the paper that used these results"), "title", title))
        (field(cx.t("DOI or web address of the paper"), "address", address))
    };
    let warning = cx.t("Everybody will see the description, the parameters and all outputs.");
    html! { section {
        h2 { (cx.t("Share with volunteers")) }
        (form("cite", cx.t("Save"), &fields))
        @if access.is_published {
            (action_button("withdraw", cx.t("Make the results private again")))
        } @else if access.is_submitter {
            (confirm_form("publish", cx.t("Publish the results"), warning, &html! {}))
        }
    } }
}

pub(crate) async fn handle(cx: &Context) -> PageResult {
    let access = Access::load(cx).await?;
    let (id, job, action, by) = (access.job.id, access.job.id.0, cx.field("act"), cx.key()?);
    let jobs = cx.site.grid.jobs();
    match action {
        "publish" | "describe" | "cite" if access.job.restrictions.is_confidential => {
            return Err(Status::failed_precondition(cx.t("A confidential job cannot be shown.")));
        }
        "cancel" => drop(jobs.cancel(cx.request("Jobs/Cancel", v1::CancelRequest { job })?).await?),
        "hold" | "release" => {
            let held = Some(action == "hold");
            jobs.adjust(
                cx.request("Jobs/Adjust", v1::AdjustRequest { job, held, ..Default::default() })?,
            )
            .await?;
        }
        "retry" => {
            jobs.retry(cx.request("Jobs/Retry", v1::RetryRequest { job, ..Default::default() })?)
                .await?;
        }
        "delete" => {
            jobs.delete(cx.request("Jobs/Delete", v1::DeleteRequest { job })?).await?;
            return Ok(layout::redirect_after_post("/jobs"));
        }
        "publish" | "withdraw" => {
            let is_public = action == "publish";
            cx.require(access.is_submitter || !is_public)?;
            cx.site.community.write(move |db| papers::set_published(db, id, is_public)).await?;
        }
        "describe" => {
            cx.require(access.is_submitter)?;
            let [title, summary, link] = ["title", "summary", "link"].map(|it| cx.field(it).into());
            let showcase = v1::Showcase { job, title, summary, link, has_picture: false };
            cx.site.community.describe(&showcase, None).await?;
        }
        "undescribe" => {
            cx.site.community.describe(&v1::Showcase { job, ..Default::default() }, None).await?;
        }
        "cite" => {
            let hint =
                cx.t("Enter a DOI such as 10.1000/182, or an address starting with https://.");
            let address = paper_url(cx.field("address")).ok_or(hint);
            let address = address.map_err(Status::invalid_argument)?;
            let paper = Paper { job: id, title: cx.line("title")?, address, at: clock::now() };
            if paper.title.is_empty() && !paper.address.is_empty() {
                let hint = cx.t("Enter the paper's title. To remove the paper, clear both fields.");
                return Err(Status::invalid_argument(hint));
            }
            cx.site.community.write(move |db| papers::set(db, &paper)).await?;
        }
        _ => return Err(cx.not_found()),
    }
    tracing::info!(%by, job, act = action, "a user changed a job on the site");
    cx.site.notify_pages();
    Ok(layout::redirect_after_post(&format!("/jobs/{job}")))
}

/// Turns a DOI or an HTTP URL into a URL. Empty input stays empty; anything else gives `None`.
fn paper_url(input: &str) -> Option<String> {
    let doi = ["doi:", "DOI:", "doi.org/"].iter().find_map(|prefix| input.strip_prefix(prefix));
    let doi = doi.unwrap_or(input).trim();
    let address =
        if doi.starts_with("10.") { format!("https://doi.org/{doi}") } else { input.to_owned() };
    let is_web = matches!(address.split_once("://"), Some(("http" | "https", _)));
    (address.is_empty() || is_web && address.len() <= ADDRESS_BYTES_MAX).then_some(address)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paper_url_accepts_only_dois_and_http_urls() {
        let url = "https://doi.org/10.1000/182";
        for input in ["10.1000/182", "DOI: 10.1000/182", "doi.org/10.1000/182", url] {
            assert_eq!(paper_url(input).unwrap(), url);
        }
        let unsafe_inputs = ["javascript:alert(1)//https://", "//example.org"];
        assert_eq!(unsafe_inputs.map(paper_url), [None, None]);
    }
}
