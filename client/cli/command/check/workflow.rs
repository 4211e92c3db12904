//! Computes the inputs of dependent units on this machine, along one path through a workflow. A
//! *generation* is one step of an iteration, and a unit *gathers* if it reads many units' outputs.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use manyhands::download;
use manyhands::job_file::{JobFile, SourceJob};
use manyhands::local_run::{self, CompiledJob};
use manyhands::session::Session;
use manyhands_console::failure::Failure;
use manyhands_console::terminal::{Terminal, plain};
use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::dependency::Predecessor;
use manyhands_proto::convert::canonical_outputs;
use manyhands_proto::v1;
use manyhands_proto::v1::unit_outputs::End;
use manyhands_worker::sandbox::{Input, Outcome, RunReport, Unit};

use super::sample::job_outputs;
use super::scratch::{Outputs, STDOUT, output_name};
use crate::failure;

/// How many generations of an earlier stage are computed locally.
const GENERATIONS: u32 = 2;

/// The stages of a workflow, and the outputs of the units that have run.
pub(super) struct LocalWorkflow {
    stages: Vec<Arc<JobFile>>,
    /// The submitted jobs that the workflow reads.
    sources: BTreeMap<u64, SourceJob>,
    /// The connection to their coordinator, if there are any.
    session: Option<Session>,
    compiled: BTreeMap<Digest, Arc<CompiledJob>>,
    outputs: BTreeMap<(Digest, u32), Outputs>,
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
        let (compiled, outputs) = Default::default();
        Self { stages, sources, session, compiled, outputs, terminal, is_partial: false }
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

    /// Stores the outputs of a run for the units that read them.
    pub(super) fn record(&mut self, job: &JobFile, index: u32, run: &RunReport) {
        if matches!(run.outcome, Outcome::Success(_)) {
            self.outputs.insert((job.digest, index), job_outputs(run, &job.manifest));
        }
    }

    /// Loads a unit with all its inputs. First runs the unit's earlier generations, and the units
    /// of earlier stages that they need.
    pub(super) async fn load(&mut self, job: &Arc<JobFile>, index: u32) -> Result<Unit, Failure> {
        let width = job.manifest.dependencies().generation_units();
        let width = width.filter(|_| index < job.manifest.units_total());
        for earlier in
            width.iter().flat_map(|width| (index % width..index).step_by(*width as usize))
        {
            self.run(job, earlier).await?;
        }
        self.with_inputs(job, index).await
    }

    async fn run(&mut self, job: &Arc<JobFile>, index: u32) -> Result<(), Failure> {
        if self.outputs.contains_key(&(job.digest, index)) {
            return Ok(());
        }
        let unit = Box::pin(self.load(job, index)).await?;
        let (run, _) = blocking(&self.compiled(job).await?, move |it| it.run_once(unit)).await?;
        let reason = match &run.outcome {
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

    async fn with_inputs(&mut self, job: &Arc<JobFile>, index: u32) -> Result<Unit, Failure> {
        let mut unit = local_run::load_unit(job, index).map_err(failure::local_run)?;
        let dependencies = job.manifest.dependencies();
        let all: Vec<Predecessor> = dependencies.predecessors(index).collect();
        let mut provided = 0;
        for inputs in all.chunk_by(|a, b| a.dependency == b.dependency) {
            let dependency = &dependencies.list()[inputs[0].dependency];
            let source = dependency.source().unwrap_or(job.digest);
            // Gather only from the units that have already run, or else from the first one.
            let mut chosen: Vec<_> =
                inputs.iter().filter(|it| self.outputs.contains_key(&(source, it.unit))).collect();
            if chosen.is_empty() {
                chosen.push(&inputs[0]);
            }
            if chosen.len() < inputs.len() {
                let (count, all) = (chosen.len(), inputs.len());
                let path = plain(&dependencies.path(*chosen[0]).unwrap_or_default());
                self.terminal.note(&format!(
                    "unit {index} reads {all} input files on the grid, but only {count} in this \
                     local run; the first is `{path}`"
                ));
            }
            provided += chosen.len();
            for input in chosen {
                let content = self.output(source, input.unit, &dependency.output).await?;
                match dependencies.path(*input) {
                    Some(path) => unit.inputs.push(Input::new(&path, content)),
                    None => unit.stdin = content,
                }
            }
        }
        self.is_partial = provided < all.len();
        Ok(unit)
    }

    async fn output(
        &mut self,
        source: Digest,
        mut index: u32,
        name: &str,
    ) -> Result<Bytes, Failure> {
        let Some(job) = self.stages.iter().find(|stage| stage.digest == source).map(Arc::clone)
        else {
            return self.download(source, index, name).await;
        };
        let stage = &job.manifest.draft().name;
        if let Some(width) = job.manifest.dependencies().generation_units()
            && index / width >= GENERATIONS
            && !self.outputs.contains_key(&(source, index))
        {
            let generation = index / width + 1;
            self.terminal.note(&format!(
                "using generation {GENERATIONS} of {stage} in place of generation {generation} for \
                 this local run"
            ));
            index = index % width + (GENERATIONS - 1) * width;
        }
        self.run(&job, index).await?;
        let mut outputs = self.outputs.get(&(source, index)).into_iter().flatten();
        let output = outputs.find(|(output, _)| output_name(output) == name);
        output.map(|(_, content)| content.clone()).ok_or_else(|| {
            Failure::failed(format!(
                "unit {index} of {stage} did not write `{name}`, which a later unit reads"
            ))
        })
    }

    /// Downloads an output of a submitted job.
    async fn download(&self, source: Digest, index: u32, name: &str) -> Result<Bytes, Failure> {
        let job = self.sources.iter().find(|(_, job)| job.digest == source);
        let job = job.map_or(0, |(number, _)| *number);
        let missing = || {
            Failure::failed(format!("unit {index} of job {job} has no output `{name}`"))
                .hint(format!("`manyhands why unit {job}/{index}` shows the reason"))
        };
        let session = self.session.as_ref().ok_or_else(missing)?;
        let mut units =
            session.jobs().outputs(v1::OutputsRequest { job, from: index }).await?.into_inner();
        let Some(End::Canonical(canonical)) =
            units.message().await?.filter(|it| it.unit == index).and_then(|it| it.end)
        else {
            return Err(missing());
        };
        let outputs = canonical_outputs(canonical).map_err(Failure::failed)?;
        match outputs.into_iter().find(|output| output.name == name) {
            None if name == STDOUT => Ok(Bytes::new()),
            None => Err(missing()),
            Some(output) => match output.inline {
                Some(content) => Ok(content.into()),
                None => {
                    let bytes = usize::try_from(output.bytes).unwrap_or(usize::MAX);
                    let content =
                        download::get_bytes(&mut session.blobs(), output.digest, bytes).await;
                    content.map(Bytes::from).map_err(Failure::failed)
                }
            },
        }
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
