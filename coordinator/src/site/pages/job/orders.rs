//! What a job's owner or an operator can do with it.

use manyhands_core::job::Job;
use manyhands_proto::v1;
use manyhands_proto::v1::jobs_server::Jobs as _;
use maud::{Markup, html};
use tonic::Status;

use super::access::Access;
use crate::clock;
use crate::community::papers::{self, Paper};
use crate::site::layout;
use crate::site::parts::{field, form, grave};
use crate::site::visit::{Shown, Visit};

const ADDRESS_BYTES_MAX: usize = 2_000;

/// `stages` is the job alone, or all stages of its workflow.
pub(super) fn buttons(v: &Visit, stages: &[Job]) -> Markup {
    let none = html! {};
    let any = |is: fn(&Job) -> bool| stages.iter().any(is);
    html! {
        @if any(|job| job.counts.failed > 0 || job.counts.cancelled > 0) { (form("retry", v.t("Retry what has no result"), &none)) }
        @if any(|job| job.held_at.is_some()) {
            (form("release", v.t("Release the job"), &none))
        } @else if any(|job| !job.is_ended() && !job.is_taken_back()) {
            (form("hold", v.t("Hold the job"), &none))
        }
        @if stages.iter().all(Job::is_ended) {
            (grave("delete", v.t("Delete the job"), v.t("Its results are gone for good. Volunteers keep their credit."), &none))
        } @else {
            (grave("cancel", v.t("Cancel the job"), v.t("Results that are there stay."), &none))
        }
    }
}

pub(super) fn giving_back(v: &Visit, access: &Access, paper: Option<&Paper>) -> Markup {
    let (title, address) = paper.map_or(("", ""), |paper| (&paper.title, &paper.address));
    let fields = html! { (field(v.t("Title of the paper that came of it"), "title", title)) (field(v.t("Its DOI or web address"), "address", address)) };
    html! {
        section {
            h2 { (v.t("For those who helped")) }
            (form("cite", v.t("Save"), &fields))
            @if access.is_published {
                (form("withdraw", v.t("Make the results private again"), &html! {}))
            } @else if access.is_own {
                (grave("publish", v.t("Publish the results"), v.t("Everybody will see the description, the parameters and all outputs."), &html! {}))
            }
        }
    }
}

pub(in crate::site) async fn take(v: &Visit) -> Shown {
    let access = Access::of(v).await?;
    v.require(access.may_decide(v))?;
    let (id, job, act, by) = (access.job.id, access.job.id.0, v.field("act"), v.key()?);
    match act {
        "cancel" => drop(v.jobs().cancel(v.call(v1::CancelRequest { job })?).await?),

        "hold" | "release" => {
            let request =
                v1::AdjustRequest { job, held: Some(act == "hold"), ..Default::default() };
            v.jobs().adjust(v.call(request)?).await?;
        }
        "retry" => {
            drop(v.jobs().retry(v.call(v1::RetryRequest { job, ..Default::default() })?).await?)
        }
        "delete" => {
            v.jobs().delete(v.call(v1::DeleteRequest { job })?).await?;
            return Ok(layout::done("/jobs"));
        }
        "publish" | "withdraw" => {
            let is_public = act == "publish";
            v.require(access.is_own || !is_public)?;
            v.change(move |db| papers::publish(db, id, is_public)).await?;
        }
        "cite" => {
            let wrong = || {
                Status::invalid_argument(
                    v.t("Give a DOI such as 10.1000/182, or an address that begins with https://."),
                )
            };
            let address = address(v.field("address")).ok_or_else(wrong)?;
            let paper = Paper { job: id, title: v.line("title")?, address, at: clock::now() };
            if paper.title.is_empty() && !paper.address.is_empty() {
                return Err(Status::invalid_argument(
                    v.t("Give the paper's title, too. To remove the paper, empty both fields."),
                ));
            }
            v.change(move |db| papers::cite(db, &paper)).await?;
        }
        _ => return Err(v.missing()),
    }
    tracing::info!(%by, job, act, "somebody decided about a job on the site");
    v.ground.changed();
    Ok(layout::done(&format!("/jobs/{job}")))
}

/// Where a link leads for what people paste; nothing if that is not to the web.
fn address(given: &str) -> Option<String> {
    let doi = ["doi:", "DOI:", "doi.org/"]
        .iter()
        .find_map(|mark| given.strip_prefix(mark))
        .unwrap_or(given)
        .trim();
    let address =
        if doi.starts_with("10.") { format!("https://doi.org/{doi}") } else { given.to_owned() };
    let is_web = matches!(address.split_once("://"), Some(("http" | "https", _)));
    (address.is_empty() || is_web && address.len() <= ADDRESS_BYTES_MAX).then_some(address)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_paper_is_on_the_web() {
        for given in [
            "10.1000/182",
            "DOI: 10.1000/182",
            "doi.org/10.1000/182",
            "https://doi.org/10.1000/182",
        ] {
            assert_eq!(address(given).unwrap(), "https://doi.org/10.1000/182");
        }
        assert_eq!(["javascript:alert(1)//https://", "//example.org"].map(address), [None, None]);
    }
}
