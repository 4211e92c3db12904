//! Computes the inputs of dependent units on this machine, along one path through a workflow.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use manyhands::download;
use manyhands::job_file::{JobFile, SourceJob};
use manyhands::rehearsal::{self, CompiledJob};
use manyhands::session::Session;
use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::dependency::Predecessor;
use manyhands_proto::convert::canonical_outputs;
use manyhands_proto::v1::{self, unit_outputs::End};
use manyhands_worker::sandbox::{Input, Outcome, RunReport, Unit};

use super::sample::kept_outputs;
use super::scratch::{Outputs, STDOUT, named};
use crate::failure::Failure;
use crate::terminal::{Terminal, plain};

/// Generations of an earlier stage that are computed.
const GENERATIONS: u32 = 2;

/// The stages of a workflow, and the outputs of the units that have run.
pub(super) struct LocalPath {
    stages: Vec<Arc<JobFile>>,
    /// The submitted jobs that it reads, and the link to their coordinator.
    sources: (BTreeMap<u64, SourceJob>, Option<Session>),
    compiled: BTreeMap<Digest, Arc<CompiledJob>>,
    outputs: BTreeMap<(Digest, u32), Outputs>,
    terminal: Terminal,
    /// Whether the unit that was loaded last lacks some of the files that it gathers.
    pub(super) is_partial: bool,
}

impl LocalPath {
    pub(super) fn new(
        stages: Vec<Arc<JobFile>>,
        sources: (BTreeMap<u64, SourceJob>, Option<Session>),
        terminal: Terminal,
    ) -> Self {
        let (compiled, outputs) = Default::default();
        Self { stages, sources, compiled, outputs, terminal, is_partial: false }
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
        let compiled = Arc::new(blocking(job, CompiledJob::new).await??);
        self.compiled.insert(module, Arc::clone(&compiled));
        Ok(compiled)
    }

    /// Keeps the outputs of a run for the units that read it.
    pub(super) fn record(&mut self, job: &JobFile, index: u32, run: &RunReport) {
        if matches!(run.outcome, Outcome::Success(_)) {
            self.outputs.insert((job.digest, index), kept_outputs(run, &job.manifest));
        }
    }

    /// A unit with all its inputs. Runs the earlier generations of its trajectory, and the units of
    /// earlier stages that they need.
    pub(super) async fn load(&mut self, job: &Arc<JobFile>, index: u32) -> Result<Unit, Failure> {
        let width = job
            .manifest
            .dependencies()
            .generation_units()
            .filter(|_| index < job.manifest.units_total());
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
        let why = match &run.outcome {
            Outcome::AppError(error) => error.to_string(),
            Outcome::HostError(error) => error.to_string(),
            Outcome::Success(_) | Outcome::Drained(_) | Outcome::Halted(_) => {
                self.record(job, index, &run);
                return Ok(());
            }
        };
        Err(Failure::failed(format!(
            "unit {index} of {} failed: {}",
            job.manifest.draft().name,
            plain(&why)
        )))
    }

    async fn with_inputs(&mut self, job: &Arc<JobFile>, index: u32) -> Result<Unit, Failure> {
        let mut unit = rehearsal::load_unit(job, index)?;
        let dependencies = job.manifest.dependencies();
        let all: Vec<Predecessor> = dependencies.predecessors(index).collect();
        let mut given = 0;
        for inputs in all.chunk_by(|a, b| a.dependency == b.dependency) {
            let dependency = &dependencies.list()[inputs[0].dependency];
            let source = dependency.source().unwrap_or(job.digest);
            // Of gathered units, those that have run; else the first one.
            let mut chosen: Vec<_> =
                inputs.iter().filter(|it| self.outputs.contains_key(&(source, it.unit))).collect();
            if chosen.is_empty() {
                chosen.push(&inputs[0]);
            }
            if chosen.len() < inputs.len() {
                let (some, all) = (chosen.len(), inputs.len());
                let path = plain(&dependencies.path(*chosen[0]).unwrap_or_default());
                self.terminal.note(&format!(
                    "unit {index} gathers {all} files on the grid, and gets {some} of them here; \
                     the first is `{path}`"
                ));
            }
            given += chosen.len();
            for input in chosen {
                let content = self.output((source, input.unit), &dependency.output).await?;
                match dependencies.path(*input) {
                    Some(path) => unit.inputs.push(Input::new(&path, content)),
                    None => unit.stdin = content,
                }
            }
        }
        self.is_partial = given < all.len();
        Ok(unit)
    }

    async fn output(
        &mut self,
        (source, mut index): (Digest, u32),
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
            let late = index / width + 1;
            self.terminal.note(&format!(
                "generation {GENERATIONS} of {stage} stands in for generation {late} here"
            ));
            index = index % width + (GENERATIONS - 1) * width;
        }
        self.run(&job, index).await?;
        let mut outputs = self.outputs.get(&(source, index)).into_iter().flatten();
        outputs
            .find(|(output, _)| named(output) == name)
            .map(|(_, content)| content.clone())
            .ok_or_else(|| {
                Failure::failed(format!(
                    "unit {index} of {stage} did not write `{name}`, which a later unit reads"
                ))
            })
    }

    /// An output of a submitted job.
    async fn download(&self, source: Digest, index: u32, name: &str) -> Result<Bytes, Failure> {
        let job = self
            .sources
            .0
            .iter()
            .find(|(_, job)| job.digest == source)
            .map_or(0, |(number, _)| *number);
        let missing = || {
            Failure::failed(format!("unit {index} of job {job} has no output `{name}`"))
                .hint(format!("`manyhands why unit {job}/{index}` says why"))
        };
        let session = self.sources.1.as_ref().ok_or_else(missing)?;
        let mut units =
            session.jobs().outputs(v1::OutputsRequest { job, from: index }).await?.into_inner();
        let Some(End::Canonical(canonical)) =
            units.message().await?.filter(|it| it.unit == index).and_then(|it| it.end)
        else {
            return Err(missing());
        };
        let outputs =
            canonical_outputs(canonical).map_err(|error| Failure::failed(error.to_string()))?;
        match outputs.into_iter().find(|output| output.name == name) {
            None if name == STDOUT => Ok(Bytes::new()),
            None => Err(missing()),
            Some(output) => match output.inline {
                Some(content) => Ok(content.into()),
                None => {
                    let bytes = usize::try_from(output.bytes).unwrap_or(usize::MAX);
                    let content =
                        download::get_bytes(&mut session.blobs(), output.digest, bytes).await;
                    content.map(Bytes::from).map_err(|error| Failure::failed(error.to_string()))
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
    result.map_err(|error| Failure::failed(format!("the check broke off: {error}")))
}
