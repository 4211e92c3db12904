//! Computes the inputs of dependent units on this machine, along one path through a workflow. A
//! *generation* is one step of an iteration, and a unit *gathers* if it reads many units' outputs.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use manyhands::download;
use manyhands::job_file::{JobFile, SourceJob};
use manyhands::local_run::{self, CompiledJob};
use manyhands::session::Session;
use manyhands_console::failure::Failure;
use manyhands_console::terminal::{Terminal, plain};
use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::Axis;
use manyhands_core::job::manifest::dependency::{IfMissing, Predecessor, Wanted};
use manyhands_core::job::manifest::plan::FanOut;
use manyhands_core::job::stage::{self, ExpandError, Produced, Producer};
use manyhands_proto::convert::{canonical_outputs, encode_manifest};
use manyhands_proto::v1;
use manyhands_proto::v1::unit_outputs::End;
use manyhands_worker::guest;
use manyhands_worker::internal::native_failure;
use manyhands_worker::sandbox::{Input, Outcome, RunReport, Unit};

use super::containers::Containers;
use super::sample::job_outputs;
use super::scratch::{Outputs, STDOUT, output_name};
use crate::failure;

/// How many generations of an earlier stage are computed locally.
const GENERATIONS: u32 = 2;

/// If a generation gathers at most this many units, all of them run.
const POPULATION_MAX: usize = 32;

/// How many units of a stage run, at most, until one gives the next stage values for its axis.
const FAN_OUT_TRIES: u32 = 3;

/// A unit's inputs from other units: each path, or `None` for the standard input, and the content.
type Inputs = Vec<(Option<String>, Bytes)>;

/// The stages of a workflow, and the outputs of the units that have run.
pub(super) struct LocalWorkflow {
    stages: Vec<Arc<JobFile>>,
    /// The local expansions of deferred stages, by the stage's digest; `None` if it has no units.
    expansions: BTreeMap<Digest, Option<Arc<JobFile>>>,
    /// The submitted jobs that the workflow reads.
    sources: BTreeMap<u64, SourceJob>,
    /// The connection to their coordinator, if there are any.
    session: Option<Session>,
    compiled: BTreeMap<Digest, Arc<CompiledJob>>,
    /// Opened for the first native unit.
    containers: Option<Containers>,
    outputs: BTreeMap<(Digest, u32), Outputs>,
    /// The units for which an earlier generation stands in.
    substituted: BTreeSet<(Digest, u32)>,
    terminal: Terminal,
    /// Whether the most recently loaded unit lacks some of the files that it gathers.
    pub(super) is_partial: bool,
}

impl LocalWorkflow {
    pub(super) fn new(
        stages: Vec<Arc<JobFile>>,
        sources: BTreeMap<u64, SourceJob>,
        session: Option<Session>,
        terminal: Terminal,
    ) -> Self {
        let (expansions, compiled, outputs, substituted) = Default::default();
        Self {
            stages,
            expansions,
            sources,
            session,
            compiled,
            containers: None,
            outputs,
            substituted,
            terminal,
            is_partial: false,
        }
    }

    /// The program of a stage, compiled once.
    pub(super) async fn compiled(
        &mut self,
        job: &Arc<JobFile>,
    ) -> Result<Arc<CompiledJob>, Failure> {
        let module = job.manifest.draft().app.module;
        if let Some(compiled) = self.compiled.get(&module) {
            return Ok(Arc::clone(compiled));
        }
        let compiled =
            Arc::new(blocking(job, CompiledJob::new).await?.map_err(failure::local_run)?);
        self.compiled.insert(module, Arc::clone(&compiled));
        Ok(compiled)
    }

    /// Runs a loaded unit of either kind.
    pub(super) async fn run_loaded(
        &mut self,
        job: &Arc<JobFile>,
        index: u32,
        unit: Unit,
    ) -> Result<RunReport, Failure> {
        let Some(app) = job.manifest.draft().app.kind.native() else {
            return blocking(&self.compiled(job).await?, move |it| it.run_once(unit).0).await;
        };
        let containers = match &mut self.containers {
            Some(containers) => containers,
            none => none.insert(Box::pin(Containers::open()).await?),
        };
        Box::pin(containers.run((job, app), index, unit)).await
    }

    /// Stores the outputs of a run for the units that read them.
    pub(super) fn record(&mut self, job: &JobFile, index: u32, run: &RunReport) {
        if matches!(run.outcome, Outcome::Success(_)) {
            self.outputs.insert((job.digest, index), job_outputs(run, &job.manifest));
        }
    }

    /// The job of a stage. If its units depend on results, they are decided from local runs.
    pub(super) async fn stage(&mut self, number: usize) -> Result<Option<Arc<JobFile>>, Failure> {
        let job = Arc::clone(&self.stages[number]);
        if job.manifest.plan().is_some() && !self.expansions.contains_key(&job.digest) {
            let expansion = Box::pin(self.expand(&job)).await?;
            self.expansions.insert(job.digest, expansion.map(Arc::new));
        }
        Ok(self.expansions.get(&job.digest).cloned().unwrap_or(Some(job)))
    }

    async fn expand(&mut self, job: &JobFile) -> Result<Option<JobFile>, Failure> {
        let mut read = BTreeMap::new();
        for digest in job.manifest.sources() {
            if let Some(number) = self.stages.iter().position(|it| it.digest == digest) {
                read.extend(self.stage(number).await?.map(|stage| (digest, stage)));
            }
        }
        let mut axis = None;
        if let Some(fan_out) = job.manifest.plan().and_then(|plan| plan.fan_out.as_ref()) {
            let Some(source) = read.get(&fan_out.source) else { return Ok(None) };
            axis = Some(self.fan_out_axis(fan_out, source).await?);
        }
        let local = read.iter().map(|(planned, it)| {
            (*planned, Producer { manifest: &it.manifest, digest: it.digest })
        });
        let submitted = self
            .sources
            .values()
            .map(|it| (it.digest, Producer { manifest: &it.manifest, digest: it.digest }));
        let expansion =
            stage::expand(&job.manifest, job.digest, axis, &local.chain(submitted).collect());
        let Some(manifest) = expansion.map_err(Failure::failed)? else { return Ok(None) };
        let (encoded, digest) = encode_manifest(&manifest).map_err(Failure::failed)?;
        Ok(Some(JobFile { manifest, encoded, digest, ..job.clone() }))
    }

    /// The values from the first unit of `source` that has any.
    async fn fan_out_axis(
        &mut self,
        fan_out: &FanOut,
        source: &Arc<JobFile>,
    ) -> Result<Axis, Failure> {
        let mut produced = Vec::new();
        for index in 0..source.manifest.units_total().min(FAN_OUT_TRIES) {
            self.run(source, index).await?;
            let Some(outputs) = self.outputs.get(&(source.digest, index)) else { continue };
            let (origin, names) = (
                (&source.manifest, index, index.to_string()),
                outputs.keys().map(|it| output_name(it)),
            );
            let read = |at| {
                Ok::<_, ExpandError>(
                    outputs.values().nth(at).map(|it| it.to_vec()).unwrap_or_default(),
                )
            };
            let values = stage::produced(fan_out, origin, names, read).map_err(Failure::failed)?;
            if values != Produced::Items(Vec::new()) {
                produced.push(Ok::<_, ExpandError>((index, values)));
                break;
            }
        }
        stage::fan_out_axis(fan_out, &source.manifest, produced).map_err(Failure::failed)
    }

    /// Runs the units that a unit needs, and returns whether it would run on the grid.
    pub(super) async fn is_needed(
        &mut self,
        job: &Arc<JobFile>,
        index: u32,
    ) -> Result<bool, Failure> {
        Ok(index >= job.manifest.units_total() || self.inputs(job, index, false).await?.is_some())
    }

    /// Loads a unit with all its inputs. First runs the unit's earlier generations, and the units
    /// of earlier stages that they need.
    pub(super) async fn load(&mut self, job: &Arc<JobFile>, index: u32) -> Result<Unit, Failure> {
        let name = &job.manifest.draft().name;
        let skipped = || Failure::failed(format!("unit {index} of {name} would be skipped"));
        self.try_load(job, index, true).await?.ok_or_else(skipped)
    }

    async fn try_load(
        &mut self,
        job: &Arc<JobFile>,
        index: u32,
        is_shown: bool,
    ) -> Result<Option<Unit>, Failure> {
        let mut unit = local_run::load_unit(job, index).map_err(failure::local_run)?;
        let Some(inputs) = self.inputs(job, index, is_shown).await? else { return Ok(None) };
        let paths: Vec<&str> = inputs.iter().filter_map(|(path, _)| path.as_deref()).collect();
        unit.args =
            job.manifest.unit_reading(index, &paths).map_or(unit.args, |it| guest::args(&it));
        for (path, content) in inputs {
            match path {
                Some(path) => unit.inputs.push(Input::new(&path, content)),
                None => unit.stdin = content,
            }
        }
        Ok(Some(unit))
    }

    /// Runs a unit, unless it has run or is skipped.
    async fn run(&mut self, job: &Arc<JobFile>, index: u32) -> Result<(), Failure> {
        if self.outputs.contains_key(&(job.digest, index)) {
            return Ok(());
        }
        let Some(unit) = Box::pin(self.try_load(job, index, true)).await? else { return Ok(()) };
        let run = self.run_loaded(job, index, unit).await?;
        let reason = match &run.outcome {
            Outcome::AppError(error) if job.manifest.draft().app.kind.is_native() => {
                native_failure(error).1
            }
            Outcome::AppError(error) => error.to_string(),
            Outcome::HostError(error) => error.to_string(),
            Outcome::Success(_) | Outcome::Drained(_) | Outcome::Halted(_) => {
                self.record(job, index, &run);
                return Ok(());
            }
        };
        let name = &job.manifest.draft().name;
        Err(Failure::failed(format!("unit {index} of {name} failed: {}", plain(&reason))))
    }

    /// A unit's inputs from other units, or `None` if it is skipped for lack of an optional output.
    async fn inputs(
        &mut self,
        job: &Arc<JobFile>,
        index: u32,
        is_shown: bool,
    ) -> Result<Option<Inputs>, Failure> {
        let dependencies = job.manifest.dependencies();
        let width = dependencies.generation_units();
        for earlier in
            width.iter().flat_map(|width| (index % width..index).step_by(*width as usize))
        {
            self.run(job, earlier).await?;
        }
        let all: Vec<Predecessor> = dependencies.predecessors(index).collect();
        let (mut inputs, mut provided) = (Vec::new(), 0);
        for group in all.chunk_by(|a, b| a.dependency == b.dependency) {
            let dependency = &dependencies.list()[group[0].dependency];
            let source = dependency.source().unwrap_or(job.digest);
            // Gather only from the units that have already run, or else from the first one.
            let is_whole = width.is_some() && group.len() <= POPULATION_MAX;
            let has_run =
                |it: &&Predecessor| is_whole || self.outputs.contains_key(&(source, it.unit));
            let mut chosen: Vec<_> = group.iter().filter(has_run).collect();
            if chosen.is_empty() {
                chosen.push(&group[0]);
            }
            if chosen.len() < group.len() && is_shown {
                let (count, all) = (chosen.len(), group.len());
                let path = plain(&dependencies.path(*chosen[0]).unwrap_or_default());
                self.terminal.note(&format!(
                    "unit {index} reads {all} input files on the grid, but only {count} in this \
                     local run; the first is `{path}`"
                ));
            }
            provided += chosen.len();
            for input in chosen {
                let Some(files) =
                    self.read(source, input.unit, &dependencies.wanted(*input)).await?
                else {
                    return Ok(None);
                };
                inputs.extend(files.into_iter().filter(|_| !dependency.is_control));
            }
        }
        self.is_partial = provided < all.len();
        Ok(Some(inputs))
    }

    /// The files that one predecessor supplies, or `None` if its reader is skipped.
    async fn read(
        &mut self,
        source: Digest,
        index: u32,
        wanted: &Wanted<'_>,
    ) -> Result<Option<Inputs>, Failure> {
        let mut local = self.stages.iter().chain(self.expansions.values().flatten());
        let (origin, outputs) = match local.find(|stage| stage.digest == source).map(Arc::clone) {
            Some(job) => self.local_outputs(&job, index).await?,
            None => self.download(source, index, wanted).await?,
        };
        let files = outputs.iter().flatten().map(|(name, content)| (output_name(name), content));
        let files = wanted.select(files, |(name, _)| name).into_iter();
        let files: Inputs =
            files.map(|(name, content)| (wanted.path(name), content.clone())).collect();
        let dependency = wanted.dependency;
        match dependency.if_missing {
            _ if !files.is_empty() => Ok(Some(files)),
            IfMissing::Fail if outputs.is_some() => Err(Failure::failed(format!(
                "{origin} did not write `{}`, which a later unit reads",
                plain(&wanted.output)
            ))),
            IfMissing::Omit => Ok(Some(files)),
            IfMissing::Fail | IfMissing::Skip => Ok(dependency.gathers().then_some(files)),
        }
    }

    /// Runs a unit of a local stage. Returns its name, and its outputs unless it is skipped.
    async fn local_outputs(
        &mut self,
        job: &Arc<JobFile>,
        mut index: u32,
    ) -> Result<(String, Option<Outputs>), Failure> {
        let stage = &job.manifest.draft().name;
        if let Some(width) = job.manifest.dependencies().generation_units()
            && index / width >= GENERATIONS
            && !self.outputs.contains_key(&(job.digest, index))
            && self.substituted.insert((job.digest, index))
        {
            let generation = index / width + 1;
            self.terminal.note(&format!(
                "using generation {GENERATIONS} of {stage} in place of generation {generation} for \
                 this local run"
            ));
        }
        if let Some(width) = job.manifest.dependencies().generation_units()
            && self.substituted.contains(&(job.digest, index))
        {
            index = index % width + (GENERATIONS - 1) * width;
        }
        self.run(job, index).await?;
        Ok((format!("unit {index} of {stage}"), self.outputs.get(&(job.digest, index)).cloned()))
    }

    /// Downloads the wanted outputs of a submitted job's unit.
    async fn download(
        &self,
        source: Digest,
        index: u32,
        wanted: &Wanted<'_>,
    ) -> Result<(String, Option<Outputs>), Failure> {
        let job = self.sources.iter().find(|(_, job)| job.digest == source);
        let job = job.map_or(0, |(number, _)| *number);
        let missing = || {
            Failure::failed(format!("unit {index} of job {job} has no output `{}`", wanted.output))
                .hint(format!("`manyhands why unit {job}/{index}` shows the reason"))
        };
        let session = self.session.as_ref().ok_or_else(missing)?;
        let mut units = session
            .jobs()
            .outputs(v1::OutputsRequest { job, from: index, include_withdrawn: false })
            .await?
            .into_inner();
        let Some(End::Canonical(canonical)) =
            units.message().await?.filter(|it| it.unit == index).and_then(|it| it.end)
        else {
            return Err(missing());
        };
        let mut files = Outputs::from([(STDOUT.to_owned(), Bytes::new())]);
        for output in canonical_outputs(canonical).map_err(Failure::failed)? {
            let bytes = usize::try_from(output.bytes).unwrap_or(usize::MAX);
            let content = match output.inline {
                _ if !wanted.matches(&output.name) => continue,
                Some(content) => content,
                None => download::get_bytes(&mut session.blobs(), output.digest, bytes)
                    .await
                    .map_err(Failure::failed)?,
            };
            let name =
                if output.name == STDOUT { output.name } else { format!("out/{}", output.name) };
            files.insert(name, content.into());
        }
        Ok((format!("unit {index} of job {job}"), Some(files)))
    }
}

/// Runs `work` on a thread that may block.
pub(super) async fn blocking<S: Send + Sync + 'static, T: Send + 'static>(
    shared: &Arc<S>,
    work: impl FnOnce(&S) -> T + Send + 'static,
) -> Result<T, Failure> {
    let shared = Arc::clone(shared);
    let result = tokio::task::spawn_blocking(move || work(&shared)).await;
    result.map_err(|error| Failure::failed(format!("the check was aborted: {error}")))
}
