//! The page that computes in the visitor's browser, and the browser worker's files.

pub(crate) mod socket;

use std::sync::LazyLock;

use axum::response::IntoResponse as _;
use http::header::{CACHE_CONTROL, CONTENT_ENCODING, CONTENT_SECURITY_POLICY, CONTENT_TYPE};
use manyhands_core::base::digest::Digest;
use manyhands_core::host::browser::SLOTS_MAX;
use manyhands_core::store::Store as _;
use maud::{Markup, html};

use super::showcase;
use crate::{Browsers, Context, PageResult, layout};

macro_rules! files {
    ($($name:literal),*) => {
        &[$(($name, include_bytes!(concat!("../../../../worker/browser/web/", $name)))),*]
    };
}

const FILES: &[(&str, &[u8])] = files! {
    "page.js", "agent.js", "slot.js", "runtime.js", "storage.js", "runtime.wasm.gz", "licences.txt"
};

/// A hash of the files. It is part of their URLs, so a browser's cache never mixes two releases.
static VERSION: LazyLock<String> = LazyLock::new(|| {
    let contents: Vec<&[u8]> = FILES.iter().map(|(_, bytes)| *bytes).collect();
    Digest::of(&contents.concat()).to_string().chars().take(16).collect()
});

/// The content security policy for the Web Workers, which compile WebAssembly.
const WORKER_POLICY: &str =
    "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; connect-src 'self'";

/// The maximum number of open jobs that the page lists.
const JOBS_SHOWN: usize = 8;

pub(crate) async fn file(cx: &Context) -> PageResult {
    let file = FILES.iter().find(|(name, _)| *name == cx.field("name") && is_enabled(cx));
    let (name, bytes) = file.ok_or_else(|| cx.not_found())?;
    let is_wasm = name.ends_with(".gz");
    let content_type = match name.rsplit_once('.') {
        Some((_, "gz")) => "application/wasm",
        Some((_, "txt")) => "text/plain; charset=utf-8",
        _ => "text/javascript; charset=utf-8",
    };
    let headers = [
        (CONTENT_TYPE, content_type),
        (CACHE_CONTROL, "max-age=86400"),
        (CONTENT_SECURITY_POLICY, WORKER_POLICY),
    ];
    Ok((headers, is_wasm.then_some([(CONTENT_ENCODING, "gzip")]), *bytes).into_response())
}

/// The link to this page, if the operator has enabled it.
pub(super) fn button(cx: &Context) -> Markup {
    html! { @if is_enabled(cx) { a.button href="/compute" { (cx.t("Compute in this browser")) } } }
}

fn is_enabled(cx: &Context) -> bool {
    cx.site.config.browsers != Browsers::Off
}

pub(crate) async fn page(cx: &Context) -> PageResult {
    if !is_enabled(cx) {
        return Err(cx.not_found());
    }
    let is_anonymous = cx.site.config.browsers == Browsers::Anonymous;
    let jobs = cx.site.read_store(move |store| {
        let open = store.jobs_open(manyhands_core::base::limits::JOBS_OPEN_MAX)?;
        let open = open.into_iter().filter(|job| job.admits_browser(is_anonymous));
        let rows = open.take(JOBS_SHOWN).map(|job| Ok((store.account(&job.submitter)?, job)));
        rows.collect::<Result<Vec<_>, _>>()
    });
    let (jobs, title) = (jobs.await?, cx.t("Compute in this browser"));
    let mut showcases = showcase::read(cx, jobs.iter().map(|(_, job)| job.id).collect()).await?;
    // The stages of a workflow share one description.
    showcases.dedup_by(|a, b| a.title == b.title);
    let content = html! {
        h1 { (title) }
        section #compute data-origin=(cx.site.address) {
            p { (cx.format("While this tab is open, it computes for {}. It runs the processor \
                cores that you choose at full speed, so your device uses more power and may get \
                warm.", &[&cx.site.config.name])) }
            (controls(cx))
        }
        div.pair {
            section data-live {
                h2 { (cx.t("Available jobs")) }
                @if jobs.is_empty() { p.faint { (cx.t("No job is open to browsers at the moment. \
                    This tab can wait for the next one.")) } }
                ul.jobs { @for (account, job) in &jobs { li {
                    div.head {
                        a href={ "/jobs/" (job.id) } target="_blank" { bdi { (job.name) } }
                        @if let Some(account) = account {
                            span.faint { (cx.t("for")) " " bdi { (account.name) } }
                        }
                    }
                    (showcase::card(cx, &showcases, job.id))
                    (super::jobs::progress_bar(cx, job))
                } } }
            }
            section {
                h2 { (cx.t("What you should know")) }
                ul {
                    li { (cx.t("Programs run in a sandbox: they cannot access your files or the \
                        network.")) }
                    li { (cx.t("Each core computes one unit of work at a time, which may download \
                        up to 256 MB and use 1 GB of memory.")) }
                    li { (cx.t("This browser stores downloads, unfinished work and a random key \
                        that identifies it. Clear this site's data to remove them.")) }
                    li { (cx.t("Computing pauses on battery power, if your browser can detect \
                        it.")) }
                }
                p { (cx.t("If you install Manyhands, it does more work than this tab, and runs \
                    only while your computer is idle.")) }
                p { a.button href="/join" target="_blank" { (cx.t("Get the program")) } }
                p.faint { a #licences href={ "/compute/" (*VERSION) "/licences.txt" }
                    target="_blank" { (cx.t("Third-party licences")) } }
            }
        }
        script type="module" src={ "/compute/" (*VERSION) "/page.js" } {}
    };
    Ok(layout::page(cx, title, &content))
}

/// Renders every status message hidden. `page.js` shows the current one and fills in the numbers.
fn controls(cx: &Context) -> Markup {
    let states = [
        ("ready", cx.t("Nothing runs until you start it.")),
        ("connecting", cx.t("Connecting…")),
        ("waiting", cx.t("Waiting for work.")),
        ("loading", cx.t("Downloading and compiling a program…")),
        ("computing", cx.t("Computing.")),
        ("pausing", cx.t("Saving the work in progress…")),
        ("paused", cx.t("Paused.")),
        ("battery", cx.t("Paused until your device is plugged in.")),
        ("taken", cx.t("Another tab of this browser is computing already.")),
        ("discarded", cx.t("Your browser stopped this tab to save memory. Start computing again.")),
        ("failed", cx.t("This tab has stopped after an error.")),
        (
            "unsupported",
            cx.t("This browser is not supported. Computing needs WebAssembly, Web \
            Workers and site storage."),
        ),
    ];
    let address = &cx.site.address;
    html! {
        form #controls hidden {
            label {
                (cx.t("Cores")) select #cores { @for cores in 1..=SLOTS_MAX { option { (cores) } } }
            }
            button.main #start type="button" { (cx.t("Start computing")) }
            button #pause type="button" hidden { (cx.t("Pause")) }
        }
        noscript { p { (cx.t("This page needs JavaScript.")) } }
        p role="status" {
            @for (state, text) in states { strong data-state=(state) hidden { (text) } }
            a data-state="elsewhere" href={ (address) "/compute" } hidden
                { (cx.format("To compute, open this page at {}.", &[address])) }
        }
        p.faint #problem hidden { (cx.t("An error occurred. This tab retries \
            automatically.")) samp {} }
        canvas #preview hidden role="img" aria-label=(cx.t("The program's current state")) {}
        ul.jobs #slots {}
        template #slot {
            li {
                div.head { bdi.job {} span.faint { (cx.t("for")) " " bdi.submitter {} } }
                progress max="1000000" aria-label=(cx.t("Progress of this unit")) {}
            }
        }
        div.figures #figures hidden {
            p { strong #computed { "0" } span { (cx.t("units computed in this visit")) } }
            p { strong #verified { "0" } span { (cx.t("units verified in total")) } }
            p { strong #credit { "0" } span { (cx.t("credits earned")) } }
        }
        p #keep hidden {
            button type="button" { (cx.t("Keep my credit")) } " "
            span.faint { (cx.t("Opens your page, where you can add this tab to an account.")) }
        }
    }
}
