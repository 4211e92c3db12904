//! `manyhands check`: runs units of a job on this machine as the grid would, and compares them with
//! the scientist's native build.

mod boinc;
mod checkpoint;
mod compare;
mod container;
mod containers;
mod decode;
mod findings;
mod fma;
mod format;
mod heap;
mod hints;
mod hot_spots;
mod missing_files;
mod native;
mod native_verdict;
mod preload;
mod replicates;
mod report;
mod reruns;
mod sample;
mod sampler;
mod save;
mod scratch;
mod show;
mod show_checkpoint;
mod show_native;
mod stage_row;
mod workflow;

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

use bytes::Bytes;
use clap::Args;
use manyhands::job_file::{JobFile, Workflow};
use manyhands_console::failure::Failure;
use manyhands_console::signals::Signals;
use manyhands_console::terminal::{Terminal, plain};
use manyhands_core::job::manifest::Manifest;
use manyhands_worker::guest;
use manyhands_worker::sandbox::{Diagnostics, Outcome, RunReport, Unit};

use self::checkpoint::CheckpointRow;
use self::compare::{Agreement, Rules};
use self::findings::{Findings, HEAP};
use self::hot_spots::{Evidence, FLUSH_WARNING, HotSpotsRow};
use self::native::NativeProgram;
use self::report::CheckRow;
use self::sample::NativeRow;
use self::sampler::Sampler;
use self::save::save_outputs;
use self::stage_row::StageRow;
use self::workflow::{LocalWorkflow, blocking};
use super::submit::{self, Loaded};
use crate::context::Context;
use crate::cost::{Cost, timings};
use crate::parse::parse_value;

/// Maximum value of `--samples`.
const SAMPLES_MAX: u32 = 1_000;

/// The exit code of a shell command that was interrupted.
const INTERRUPTED: i32 = 130;

/// Run one unit of a job twice here, and compare the outputs
///
/// The program runs in the same sandbox as on a volunteer's machine, and nothing is uploaded. If it
/// supports checkpoints, the second run is interrupted and resumed. With --native, sample units
/// also run with your native build, in a scratch folder with copies of their inputs, and must give
/// the same results. For a workflow, one unit of each stage runs, for up to two generations. A job
/// with `command` runs in its image, as on a host.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands check examples/mersenne/job.toml --unit 12")]
pub(crate) struct Check {
    /// The job file
    #[arg(value_name = "JOB.toml")]
    job_file: PathBuf,
    /// Check only this stage of a workflow, after running the units that it needs
    #[arg(long, value_name = "NAME")]
    stage: Option<String>,
    /// Index of the unit to run, counted from 0 [default: the first unit]
    #[arg(long, value_name = "N", conflicts_with = "set", value_parser = parse_value::<u32>)]
    unit: Option<u32>,
    /// Run the first unit whose parameter (axis or table column) has this value; can be repeated
    #[arg(long, value_name = "NAME=VALUE", value_parser = parse_assignment)]
    set: Vec<(String, String)>,
    /// Compare the results with this native build of the program
    #[arg(long, value_name = "PROGRAM")]
    native: Option<PathBuf>,
    /// Number of units to compare, evenly spaced from the first to the last
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = samples)]
    #[arg(requires = "native", conflicts_with_all = ["unit", "set"])]
    samples: u32,
    /// Relative difference allowed between two printed floats; 0 allows none
    #[arg(long, value_name = "X", default_value = "1e-6", requires = "native")]
    #[arg(value_parser = tolerance)]
    tolerance: f64,
    /// Absolute difference allowed between two printed floats, such as those near zero
    #[arg(long, value_name = "X", default_value = "0", requires = "native")]
    #[arg(value_parser = tolerance)]
    absolute_tolerance: f64,
    /// Do not compare lines that contain this text; can be repeated
    #[arg(long, value_name = "TEXT", requires = "native", allow_hyphen_values = true)]
    #[arg(value_parser = parse_substring)]
    ignore: Vec<String>,
    /// Do not compare from this text to the end of its line; can be repeated
    #[arg(long, value_name = "TEXT", requires = "native", allow_hyphen_values = true)]
    #[arg(value_parser = parse_substring)]
    mask: Vec<String>,
    /// Do not compare this output (a file name or `stdout`); can be repeated
    #[arg(long, value_name = "NAME", requires = "native")]
    skip: Vec<String>,
    /// Profile the unit, list its hottest functions, and name known causes of slow code
    #[arg(long)]
    hot_spots: bool,
    /// Save the program's outputs and log in this folder
    #[arg(long, value_name = "FOLDER")]
    keep: Option<PathBuf>,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

/// A stage to check.
struct Target<'a> {
    job: Arc<JobFile>,
    /// The original module, if the job runs a resumable version of it.
    original: Option<Bytes>,
    /// Where to save its outputs.
    folder: Option<PathBuf>,
    /// The entries of `outputs` that a unit need not write.
    optional: &'a [String],
}

impl Check {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let native = self.native.as_deref().map(NativeProgram::find).transpose()?;
        let Loaded { workflow, sources, options, .. } =
            submit::read_workflow(context, self.job_file.clone(), None).await?;
        let checked = self.stages(&workflow)?;
        let session = if sources.is_empty() { None } else { Some(context.session().await?.0) };
        let originals: Vec<_> =
            workflow.stages.iter().map(|it| it.original_module.clone()).collect();
        let (names, jobs): (Vec<_>, Vec<_>) =
            workflow.stages.into_iter().map(|it| (it.name, Arc::new(it.job))).unzip();
        let (terminal, is_single) = (context.terminal, checked.len() == 1);
        let mut local = LocalWorkflow::new(jobs, sources, session, terminal);
        let (mut rows, mut verdict) = (Vec::new(), Ok(()));
        for stage in checked {
            let subfolder =
                |it: &PathBuf| if is_single { it.clone() } else { it.join(&names[stage]) };
            let Some(job) = self.prepare(&mut local, stage).await? else {
                terminal.note(&format!(
                    "warning: could not check stage `{}`: the units that ran here leave it nothing \
                     to do",
                    names[stage]
                ));
                continue;
            };
            let (original, folder) = (originals[stage].clone(), self.keep.as_ref().map(subfolder));
            let target = Target { job, original, folder, optional: &options.optional[stage] };
            if !self.json && !rows.is_empty() {
                terminal.line("")?;
            }
            let future = Box::pin(self.check_stage(target, &mut local, native.as_ref(), terminal));
            let row = if native.is_some() { run_until_signal(future).await } else { future.await }?;
            if !self.json {
                row.show(terminal)?;
            }
            let inconclusive = row.message().filter(|_| local.is_partial);
            if let Some(message) = inconclusive {
                terminal.note(&format!(
                    "warning: could not check stage `{}`, perhaps because it got only some of its \
                     input files in this local run: {}",
                    names[stage],
                    plain(message)
                ));
            }
            let is_last = inconclusive.is_some();
            verdict = row.verdict(is_last);
            rows.push(row);
            if is_last || verdict.is_err() {
                break;
            }
        }
        match rows.as_slice() {
            [row] if self.json && is_single => terminal.json(row)?,
            _ if self.json => terminal.json(&rows)?,
            _ => {}
        }
        verdict
    }

    async fn check_stage(
        &self,
        target: Target<'_>,
        local: &mut LocalWorkflow,
        native: Option<&NativeProgram>,
        terminal: Terminal,
    ) -> Result<StageRow, Failure> {
        let (job, optional) = (Arc::clone(&target.job), target.optional);
        if !job.manifest.draft().app.kind.is_native() {
            let mut row = self.check(target, local, native, terminal).await?;
            row.not_written.retain(|entry| !optional.contains(entry));
            self.add_speed(&mut row, &job, local).await?;
            return Ok(StageRow::Module(Box::new(row)));
        }
        if native.is_some() || self.hot_spots {
            return Err(Failure::bad_input(
                "`--native` and `--hot-spots` need a job with `module`",
            ));
        }
        let index = self.units(&job.manifest)?[0];
        let mut row = container::check(local, (&job, index), target.folder, terminal).await?;
        row.not_written.retain(|entry| !optional.contains(entry));
        Ok(StageRow::Container(Box::new(row)))
    }

    /// Runs what a stage's unit needs. Returns the stage's job, or `None` if the unit is skipped.
    async fn prepare(
        &self,
        local: &mut LocalWorkflow,
        stage: usize,
    ) -> Result<Option<Arc<JobFile>>, Failure> {
        let Some(job) = local.stage(stage).await? else { return Ok(None) };
        let first = self.units(&job.manifest)?[0];
        Ok(local.is_needed(&job, first).await?.then_some(job))
    }

    /// Adds the job's cost, and the hot spots if they were asked for.
    async fn add_speed(
        &self,
        row: &mut CheckRow,
        job: &Arc<JobFile>,
        local: &mut LocalWorkflow,
    ) -> Result<(), Failure> {
        if let Some(time) = row.unit_time() {
            timings::put(&job.manifest, time);
            row.cost = Some(Cost::new(&job.manifest.draft().policy, row.units, Some(time)));
        }
        if self.hot_spots {
            let unit = local.load(job, row.unit).await?;
            let evidence = Evidence {
                asks_to_flush: row.findings.mentions(FLUSH_WARNING),
                slowdown: row.native.as_ref().and_then(|native| native.slowdown),
            };
            let measure =
                move |job: &JobFile| HotSpotsRow::measure(&job.module.bytes, unit, evidence);
            row.hot_spots = Some(blocking(job, measure).await?.map_err(Failure::failed)?);
        }
        Ok(())
    }

    /// Returns the indices of the stages to check.
    fn stages(&self, workflow: &Workflow) -> Result<Vec<usize>, Failure> {
        let names: Vec<&str> = workflow.stages.iter().map(|stage| stage.name.as_str()).collect();
        let hint = match names.as_slice() {
            [""] => "the job file has no stages".to_owned(),
            _ => format!("`--stage` takes one of {}", names.join(", ")),
        };
        if let Some(name) = &self.stage {
            let stage = names.iter().position(|it| it == name);
            let unknown = || Failure::bad_input(format!("there is no stage {name:?}")).hint(hint);
            return Ok(vec![stage.ok_or_else(unknown)?]);
        }
        let modules: BTreeSet<_> =
            workflow.stages.iter().map(|it| it.job.manifest.draft().app.module).collect();
        let is_ambiguous = self.unit.is_some()
            || !self.set.is_empty()
            || (self.native.is_some() && modules.len() > 1);
        if names.len() > 1 && is_ambiguous {
            let message = "`--unit`, `--set` and `--native` need `--stage` for this workflow";
            return Err(Failure::bad_input(message).hint(hint));
        }
        Ok((0..names.len()).collect())
    }

    /// The units to run; there is at least one.
    fn units(&self, job: &Manifest) -> Result<Vec<u32>, Failure> {
        if !self.set.is_empty() {
            return job.find(&self.set).map(|unit| vec![unit]).map_err(|(name, value)| {
                Failure::bad_input(format!("no unit of the job has {name}={value}")).hint(
                    "`--set` takes the name of an axis or column, and a value spelled as the \
                     program receives it",
                )
            });
        }
        // Prefer the second generation, because it is the first to read earlier outputs.
        let second = job.dependencies().generation_units().filter(|it| *it < job.units_total());
        let (from, count) = second.map_or_else(|| (0, job.units_total()), |width| (width, width));
        Ok(match self.unit {
            None if self.native.is_some() => {
                sample::evenly_spaced(count, self.samples).iter().map(|it| from + it).collect()
            }
            unit => vec![unit.unwrap_or(from)],
        })
    }

    fn add_findings(
        &self,
        findings: &mut Findings,
        (index, unit): (u32, &Unit),
        run: &RunReport,
        diagnostics: &Diagnostics,
    ) {
        findings.add(index, diagnostics, unit.limits.memory_bytes);
        // After a success, a file beside the job file may only be an earlier run's output.
        let has_failed = !matches!(run.outcome, Outcome::Success(_));
        let folder = self.job_file.parent().filter(|_| has_failed);
        findings
            .add_missing(index, missing_files::warnings(diagnostics.missing_paths(), unit, folder));
    }

    fn rules(&self) -> Rules {
        Rules {
            tolerance: self.tolerance,
            absolute_tolerance: self.absolute_tolerance,
            ignore: self.ignore.clone(),
            mask: self.mask.clone(),
            skip: self.skip.clone(),
        }
    }

    /// Runs the first unit twice and any others once, each followed by its native run.
    async fn check(
        &self,
        target: Target<'_>,
        local: &mut LocalWorkflow,
        native: Option<&NativeProgram>,
        terminal: Terminal,
    ) -> Result<CheckRow, Failure> {
        let Target { ref job, original, folder, .. } = target;
        let units = self.units(&job.manifest)?;
        let (first, mut unit) = (units[0], local.load(job, units[0]).await?);
        let compiled = local.compiled(job).await?;
        let (copy, scratch, module) = (unit.clone(), tempfile::tempdir()?, original.clone());
        let (runs, diagnostics, checkpoint) = blocking(&compiled, move |it| {
            let (runs, diagnostics, saved) = it.run_interrupted(&copy, scratch.path());
            let first = &runs.report.first;
            let row = saved.map(|saved| CheckpointRow::new(&saved, first, module.as_deref(), copy));
            (runs, diagnostics, row)
        })
        .await?;
        let inputs: Vec<String> = unit.inputs.iter().map(|it| it.path().to_owned()).collect();
        let row = |findings, native| {
            let mut row = report::row(job, original.as_deref(), first, &runs, findings);
            (row.checkpoint, row.native) = (checkpoint, native);
            row.add_folder_hint(&job.manifest.draft().outputs, &inputs);
            row
        };
        let mut findings = Findings::default();
        let mut run = runs.report.first.clone();
        self.add_findings(&mut findings, (first, &unit), &run, &diagnostics);
        findings.add_cpu_time(first, run.usage.cpu_ms, unit.limits.cpu_ms);
        if let Outcome::Success(outputs) = &run.outcome
            && let Some(reason) = guest::unreturnable(&job.manifest, outputs)
        {
            return Err(Failure::failed(format!("unit {first} would fail on the grid: {reason}")));
        }
        local.record(job, first, &run);
        findings.add_replicates(first, replicates::warning(local, job, first, &run).await?);
        if let Some(folder) = &folder {
            save_outputs(folder, &sample::kept_outputs(&run), &run.log, terminal)?;
        }
        let rules = self.rules();
        let heap_warning = |unit: Unit, run: RunReport| {
            let (job, rules) = (Arc::clone(job), rules.clone());
            blocking(&compiled, move |it| heap::dependence(&job, it, &unit, &run, &rules))
        };
        let Some(program) = native else {
            findings.add_heap(first, heap_warning(unit, run).await?);
            return Ok(row(findings, None));
        };
        let mut sampler = Sampler {
            job: &job.manifest,
            module: original.as_deref().unwrap_or(&job.module.bytes),
            program,
            uses_boinc: job.module.uses_boinc(),
            rules: rules.clone(),
            save_folder: folder,
            terminal,
            samples: Vec::new(),
        };
        for index in units {
            if index != first {
                unit = local.load(job, index).await?;
                let copy = unit.clone();
                let diagnostics;
                (run, diagnostics) = blocking(&compiled, move |it| it.run_once(copy)).await?;
                self.add_findings(&mut findings, (index, &unit), &run, &diagnostics);
            }
            let agreement = sampler.compare(index, &unit, &run).await?;
            if agreement == Agreement::Different && !findings.has(HEAP) {
                findings.add_heap(index, heap_warning(unit.clone(), run.clone()).await?);
            }
        }
        let native =
            NativeRow::new(program.path.display().to_string(), sampler.rules, sampler.samples);
        Ok(row(findings, Some(native)))
    }
}

/// On a signal, drops `work` to kill the native program and delete its folder, and then exits.
async fn run_until_signal<T>(work: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
    let mut signals = Signals::listen()?;
    tokio::select! {
        result = work => return result,
        () = signals.next() => {}
    }
    // Returning would wait for a run in the sandbox, which cannot be interrupted.
    std::process::exit(INTERRUPTED)
}

fn parse_assignment(text: &str) -> Result<(String, String), String> {
    let parts = text.split_once('=').filter(|(name, _)| !name.is_empty());
    let (name, value) = parts.ok_or("expected a name and a value, such as n=5")?;
    Ok((name.to_owned(), value.to_owned()))
}

fn samples(text: &str) -> Result<u32, String> {
    let count = text.parse().ok().filter(|count| (1..=SAMPLES_MAX).contains(count));
    count.ok_or_else(|| format!("expected a whole number from 1 to {SAMPLES_MAX}"))
}

fn tolerance(text: &str) -> Result<f64, String> {
    let tolerance = text.parse().ok().filter(|tolerance| (0.0..1.0).contains(tolerance));
    tolerance.ok_or_else(|| {
        "expected a number that is at least 0 and less than 1, such as 1e-9".to_owned()
    })
}

fn parse_substring(text: &str) -> Result<String, String> {
    if text.is_empty() || text.contains('\n') {
        return Err("expected text without line breaks, such as \"elapsed\"".to_owned());
    }
    Ok(text.to_owned())
}
