//! The page on which a visitor computes in the browser, and the files of `worker/browser/web`.

pub(in crate::site) mod socket;

use std::sync::LazyLock;

use axum::response::IntoResponse as _;
use http::header::{CACHE_CONTROL, CONTENT_ENCODING, CONTENT_SECURITY_POLICY, CONTENT_TYPE};
use manyhands_core::base::digest::Digest;
use manyhands_core::host::browser::SLOTS_MAX;
use manyhands_core::store::Store as _;
use maud::{Markup, html};

use crate::config::Browsers;
use crate::site::layout;
use crate::site::visit::{Shown, Visit};

macro_rules! files {
    ($($name:literal),*) => {
        &[$(($name, include_bytes!(concat!("../../../../worker/browser/web/", $name)))),*]
    };
}

const FILES: &[(&str, &[u8])] = files![
    "page.js",
    "agent.js",
    "slot.js",
    "runtime.js",
    "storage.js",
    "runtime.wasm.gz",
    "licences.txt"
];

/// Part of the files' path, so that a browser's cache never mixes two releases.
static VERSION: LazyLock<String> = LazyLock::new(|| {
    let all: Vec<&[u8]> = FILES.iter().map(|(_, bytes)| *bytes).collect();
    Digest::of(&all.concat()).to_string().chars().take(16).collect()
});

/// The policy of the Web Workers, which compile WebAssembly.
const WORKER_POLICY: &str =
    "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; connect-src 'self'";

/// Open jobs that the page names.
const JOBS_SHOWN: usize = 8;

pub(in crate::site) async fn file(v: &Visit) -> Shown {
    let found = FILES.iter().find(|(name, _)| *name == v.field("name") && is_enabled(v));
    let (name, bytes) = found.ok_or_else(|| v.missing())?;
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
pub(super) fn offer(v: &Visit) -> Markup {
    html! { @if is_enabled(v) { a.button href="/compute" { (v.t("Help in this browser")) } } }
}

fn is_enabled(v: &Visit) -> bool {
    v.ground.setup.config.browsers != Browsers::Off
}

pub(in crate::site) async fn page(v: &Visit) -> Shown {
    if !is_enabled(v) {
        return Err(v.missing());
    }
    let setup = &v.ground.setup;
    let is_anonymous = setup.config.browsers == Browsers::Anonymous;
    let jobs = v.grid(move |store| {
        let open = store.jobs_open(manyhands_core::base::limits::JOBS_OPEN_MAX)?;
        let open = open.into_iter().filter(|job| job.admits_browser(is_anonymous));
        let named = open.take(JOBS_SHOWN).map(|job| Ok((store.account(&job.submitter)?, job)));
        named.collect::<Result<Vec<_>, _>>()
    });
    let jobs = jobs.await?;
    let content = html! {
        h1 { (v.t("Help in this browser")) }
        section #compute data-origin=(setup.address) {
            p { (v.fill("While this tab is open, it computes for {}. That uses the processor cores that you choose at full speed, so your device uses more power and may get warm.", &[&setup.config.name])) }
            (controls(v))
        }
        div.pair {
            section data-live {
                h2 { (v.t("What is computed")) }
                @if jobs.is_empty() { p.faint { (v.t("No job is open to browsers at the moment. This tab can wait for the next one.")) } }
                ul.jobs {
                    @for (account, job) in &jobs {
                        li {
                            div.head {
                                a href={ "/jobs/" (job.id) } target="_blank" { bdi { (job.name) } }
                                @if let Some(account) = account { span.faint { (v.t("for")) " " bdi { (account.name) } } }
                            }
                            (super::jobs::bar(v, job))
                        }
                    }
                }
            }
            section {
                h2 { (v.t("What you should know")) }
                ul {
                    li { (v.t("Programs run in a sandbox: they see nothing of your files and have no network.")) }
                    li { (v.t("A unit may download up to 256 MB and use 1 GB of memory for each core.")) }
                    li { (v.t("This browser stores a random key, downloads and unfinished work. Clear this site's data to remove them.")) }
                    li { (v.t("It pauses on battery if your browser reports that.")) }
                }
                p { (v.t("The installed program computes more, and only while your computer is idle.")) }
                p { a.button href="/join" target="_blank" { (v.t("Get the program")) } }
                p.faint {
                    a #licences href={ "/compute/" (*VERSION) "/licences.txt" } target="_blank" {
                        (v.t("Third-party licences"))
                    }
                }
            }
        }
        script type="module" src={ "/compute/" (*VERSION) "/page.js" } {}
    };
    Ok(layout::page(v, v.t("Help in this browser"), &content))
}

/// The script shows one of the states, and fills in the figures.
fn controls(v: &Visit) -> Markup {
    let states = [
        ("ready", v.t("Nothing runs until you start it.")),
        ("connecting", v.t("Connecting…")),
        ("waiting", v.t("Waiting for work.")),
        ("loading", v.t("Downloading and compiling a program…")),
        ("computing", v.t("Computing.")),
        ("pausing", v.t("Saving the work in progress…")),
        ("paused", v.t("Paused.")),
        ("battery", v.t("Paused until your device is plugged in.")),
        ("taken", v.t("Another tab of this browser is computing already.")),
        ("discarded", v.t("Your browser has unloaded this tab to save memory. Start again to continue.")),
        ("failed", v.t("This tab has stopped after an error.")),
        ("unsupported", v.t("This browser cannot compute here. It needs WebAssembly, Web Workers and site storage.")),
    ];
    let address = &v.ground.setup.address;
    html! {
        form #controls hidden {
            label { (v.t("Cores")) select #cores { @for cores in 1..=SLOTS_MAX { option { (cores) } } } }
            button.main #start type="button" { (v.t("Start computing")) }
            button #pause type="button" hidden { (v.t("Pause")) }
        }
        noscript { p { (v.t("This page needs JavaScript.")) } }
        p role="status" {
            @for (state, text) in states { strong data-state=(state) hidden { (text) } }
            a data-state="elsewhere" href={ (address) "/compute" } hidden { (v.fill("Please continue at {}.", &[address])) }
        }
        p.faint #problem hidden { (v.t("There was a problem. You need not do anything: the tab keeps trying.")) samp {} }
        ul.jobs #slots {}
        template #slot {
            li {
                div.head { bdi.job {} span.faint { (v.t("for")) " " bdi.submitter {} } }
                progress max="1000000" aria-label=(v.t("Progress of this unit")) {}
            }
        }
        div.figures #figures hidden {
            p { strong #computed { "0" } span { (v.t("units computed in this visit")) } }
            p { strong #verified { "0" } span { (v.t("units verified in all")) } }
            p { strong #credit { "0" } span { (v.t("credits earned")) } }
        }
    }
}
