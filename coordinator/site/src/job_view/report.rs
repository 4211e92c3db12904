//! A job's report: one HTML file that needs no server, script or other file.

use manyhands_core::base::quantity::{exact_size, exact_span};
use manyhands_core::base::size::Size;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::job::manifest::{Axis, Manifest};
use manyhands_net::http_server::STYLE;
use manyhands_proto::v1;
use maud::{DOCTYPE, Markup, PreEscaped, html};

use super::outputs::{self, ShownOutput};
use super::plot::Sample;
use super::view::{View, truncate};
use super::{charts, health, table};
use crate::language::Language;
use crate::widgets::{date_time, number, scrolling_table, sentence};

const POLICY: &str = "default-src 'none'; img-src data:; style-src 'unsafe-inline'";

const PLOTS_MAX: usize = 4;

/// The inputs that are listed for all stages together.
const INPUTS_MAX: usize = 1_000;
const TEXT_CHARS_MAX: usize = 2_000;

/// Everything that a report shows.
#[derive(Debug)]
pub struct Report {
    /// The job, with the totals of its stages.
    pub job: v1::Job,
    /// Its state in a word, such as `finished`.
    pub state: String,
    /// The job file, as commands name it.
    pub job_file: String,
    /// The summary of its units.
    pub summary: v1::JobSummary,
    /// The outputs of the last stage, if that has one unit.
    pub outputs: Vec<ShownOutput>,
    /// Otherwise, a sample of its done units.
    pub sample: v1::UnitList,
    /// The first units of the last stage.
    pub units: v1::UnitList,
    /// Its stages, in dependency order.
    pub stages: Vec<StageProvenance>,
    /// The signed receipts, each with a file name and as a `data:` URL.
    pub receipts: Vec<(String, String)>,
    /// When the report was written.
    pub written_at: Timestamp,
}

/// What one stage computed, and how that was verified.
#[derive(Debug)]
pub struct StageProvenance {
    /// Its job.
    pub job: v1::Job,
    /// Its manifest.
    pub manifest: Manifest,
    /// The manifest's digest.
    pub digest: String,
    /// What its receipt says, or why it has none.
    pub verification: String,
}

impl Report {
    /// The HTML document.
    #[must_use]
    pub fn render(&self) -> String {
        let language = Language::default();
        let view = View { language: &language, is_page: false, job_file: &self.job_file };
        let (job, summary, counts) = (&self.job, &self.summary, self.job.units.unwrap_or_default());
        let version = env!("CARGO_PKG_VERSION");
        let document = html! {
            (DOCTYPE)
            html lang="en" {
                head {
                    meta charset="utf-8";
                    meta http-equiv="Content-Security-Policy" content=(POLICY);
                    meta name="viewport" content="width=device-width, initial-scale=1";
                    title { (job.name) }
                    style { (PreEscaped(STYLE)) (PreEscaped(include_str!("../site.css"))) }
                }
                body {
                    main {
                        h1 { bdi { (job.name) } }
                        section { (self.overview()) (health::warnings(view, &summary.stages)) }
                        (health::failures(view, &summary.failures))
                        (self.results(view))
                        @if let Some(timeline) = &summary.timeline {
                            (charts::activity(view, timeline, &counts))
                        }
                        (health::usage(view, &summary.stages))
                        (self.provenance())
                    }
                    footer { p {
                        "Written " (date_time(self.written_at)) " by Manyhands " (version) "."
                    } }
                }
            }
        };
        document.into_string()
    }

    fn overview(&self) -> Markup {
        let (job, counts) = (&self.job, self.job.units.unwrap_or_default());
        let description = self.stages.last().map_or("", |it| &it.manifest.draft().description);
        let submitted_at = Timestamp(job.submitted_at_ms);
        let cpu_ms = self.summary.stages.iter().map(|it| it.cpu_ms_total);
        let cpu_ms = cpu_ms.fold(0, u64::saturating_add);
        html! {
            div.figures {
                p {
                    strong { (number(counts.done + counts.validated)) }
                    " " span { "of " (number(counts.total)) " units done" }
                }
                p {
                    strong.bad[counts.failed > 0] { (number(counts.failed)) }
                    " " span { "failed" }
                }
                p { strong { (self.state) } " " span {
                    @if let Some(at) = job.ended_at_ms { (date_time(Timestamp(at))) }
                    @else { "when this was written" }
                } }
            }
            p.faint {
                "Job " (job.id) ", submitted " (date_time(submitted_at)) ". "
                @if let Some(at) = job.ended_at_ms {
                    "It took " (Timestamp(at).since(submitted_at)) ". "
                }
                @if cpu_ms > 0 { "Its hosts used " (Span(cpu_ms)) " of CPU time. " }
                a href="#provenance" { "Provenance and receipt" }
            }
            @if !description.is_empty() { p { bdi { (description) } } }
            @for warning in &job.warnings { p role="alert" { (warning) } }
        }
    }

    fn results(&self, view: View<'_>) -> Markup {
        let sample = Sample::new(&self.sample);
        let total = self.stages.last().map_or(0, |it| it.manifest.units_total());
        html! { section {
            h2 { "Results" }
            (outputs::large(view, &self.outputs))
            @for y in sample.results.iter().take(PLOTS_MAX) {
                @if let Some(plot) = sample.plot(view, y, sample.best_parameter(y)) { (plot) }
            }
            details {
                summary {
                    @if self.units.units.len() < total as usize {
                        "The first " (self.units.units.len()) " of " (number(total)) " units"
                    } @else { "All units" }
                }
                (table::units(view, &self.units, true))
            }
        } }
    }

    fn provenance(&self) -> Markup {
        let inputs_max = INPUTS_MAX / self.stages.len().max(1);
        html! { section #provenance {
            h2 { "Provenance" }
            @for stage in &self.stages { article {
                h3 { bdi { (stage.job.name) } " (job " (stage.job.id) ")" }
                (sentence(&stage.verification))
                (stage.facts())
                (stage.inputs(inputs_max))
            } }
            @if !self.receipts.is_empty() { article {
                h3 { "Receipt" }
                p.buttons { @for (name, url) in &self.receipts {
                    a.button download=(name) href=(url) { (name) }
                } }
                p { "The coordinator signed it. To check it, and the results that "
                    code { "manyhands fetch" } " wrote, without a grid:" }
                pre { code { "manyhands verify " (self.receipts[0].0) " --outputs FOLDER" } }
            } }
        } }
    }
}

impl StageProvenance {
    fn facts(&self) -> Markup {
        let (draft, counts) = (self.manifest.draft(), self.job.units.unwrap_or_default());
        let (app, policy) = (&draft.app, &draft.policy);
        let axis = |it: &Axis| {
            format!("{} ({} values)", Vec::from_iter(it.titles()).join(", "), it.length())
        };
        let list = |items: Vec<String>| items.join("; ");
        let program = if app.kind.is_native() { "Image" } else { "Program" };
        let rows = [
            (
                "Units",
                format!(
                    "{} of {} done, {} failed",
                    counts.done + counts.validated,
                    counts.total,
                    counts.failed
                ),
            ),
            ("Manifest (BLAKE3)", self.digest.clone()),
            (
                program,
                format!(
                    "{}, {}, sandbox profile {}",
                    app.module,
                    Size(app.module_bytes),
                    app.profile
                ),
            ),
            ("Arguments", draft.args.join(" ")),
            (
                "Environment",
                list(draft.env.iter().map(|(name, it)| format!("{name}={it}")).collect()),
            ),
            ("Parameters", list(draft.axes.iter().map(axis).collect())),
            ("Seed", self.manifest.seed().map(|it| it.to_string()).unwrap_or_default()),
            ("Reads jobs", list(self.job.sources.iter().map(ToString::to_string).collect())),
            (
                "Limits",
                format!(
                    "{} of memory, {} of CPU time",
                    exact_size(app.memory_bytes_max),
                    exact_span(policy.cpu_ms_max)
                ),
            ),
        ];
        html! { dl.provenance { @for (label, value) in rows.iter().filter(|it| !it.1.is_empty()) {
            dt { (label) } dd { code { (truncate(value, TEXT_CHARS_MAX)) } }
        } } }
    }

    fn inputs(&self, shown_max: usize) -> Markup {
        let total = self.manifest.files().count();
        let rows = html! { @for file in self.manifest.files().take(shown_max) { tr {
            td { bdi { (file.name) } } td.brief { (Size(file.bytes)) } td { code { (file.digest) } }
        } } };
        html! { @if total > 0 { details {
            summary { "Input files (" @if total > shown_max { (shown_max) " of " } (total) ")" }
            (scrolling_table("Input files", &["Name", "Size", "BLAKE3"], &rows))
        } } }
    }
}
