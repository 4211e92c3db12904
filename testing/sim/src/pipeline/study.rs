//! A workflow with every shape, and the edits that a scientist makes to it.
//!
//! `split` cuts each sample of a sheet into pieces, `work` fans out over them, and `merge` gathers
//! what succeeded in each group. `exchange` iterates a population until it converges, `search`
//! stops at its first hit, and `report` reads both.

use std::collections::{BTreeMap, BTreeSet};

use manyhands_core::api::command::{ReuseMode, Submit, SubmitOptions};
use manyhands_core::base::digest::Digest;
use manyhands_core::base::key::Signature;
use manyhands_core::base::time::Span;
use manyhands_core::job::manifest::dependency::{IfMissing, Origin, Selection};
use manyhands_core::job::manifest::plan::{FanOut, Items, PlannedInput, StagePlan};
use manyhands_core::job::manifest::{
    AppVersion, Axis, Dependency, Draft, Manifest, Role, Stop, Table, Values, profile,
};
use manyhands_core::job::policy::Policy;
use manyhands_core::job::requirement::Kind;
use manyhands_core::job::stage::{Linked, Producer, Sources, check_units, example_axis, link};

use super::error::{PipelineError, missing};
use super::program::{BAD_SAMPLE, CANDIDATES};
use crate::random::SimRng;
use crate::workload::SCIENTIST;

const STAGES: [&str; 6] = ["split", "work", "merge", "exchange", "search", "report"];

/// A job file.
#[derive(Clone, Debug)]
pub(super) struct Study {
    /// Each sample's name, group and content.
    samples: Vec<[String; 3]>,
    /// For each stage, an argument that does not affect its results, and one that does.
    arguments: [[u64; 2]; STAGES.len()],
    generations: u64,
    /// Whether `exchange` reads `merge`, which makes it a deferred stage too.
    is_chained: bool,
    has_temporary: bool,
    /// With a seed, `work` draws random numbers.
    seed: Option<u64>,
    quorum: u8,
    /// Changes the description, the priority and the limits.
    revision: u8,
}

/// What distinguishes one stage.
#[derive(Default)]
struct Stage {
    parameters: &'static [&'static str],
    outputs: &'static [&'static str],
    plan: StagePlan,
    stop: Option<&'static str>,
}

impl Study {
    pub(super) fn random(rng: &mut SimRng) -> Self {
        let mut study = Self {
            samples: Vec::new(),
            arguments: STAGES.map(|_| [0, rng.below(100)]),
            generations: 2 + rng.below(4),
            is_chained: rng.happens(0.5),
            has_temporary: rng.happens(0.5),
            seed: rng.happens(0.5).then_some(1),
            quorum: if rng.happens(0.3) { 1 } else { 2 },
            revision: 0,
        };
        (0..=rng.below(3)).for_each(|_| study.add_sample(rng));
        study
    }

    fn add_sample(&mut self, rng: &mut SimRng) {
        let content =
            if rng.happens(0.15) { BAD_SAMPLE.to_owned() } else { rng.below(1 << 40).to_string() };
        let sample = [format!("s{}", rng.below(1 << 40)), format!("g{}", rng.below(2)), content];
        self.samples.insert(rng.index(self.samples.len() + 1), sample);
    }

    pub(super) fn edit(&mut self, rng: &mut SimRng) {
        let sample = rng.index(self.samples.len());
        let stage = rng.index(STAGES.len());
        match rng.below(12) {
            0 | 1 => self.add_sample(rng),
            2 if self.samples.len() > 1 => drop(self.samples.remove(sample)),
            3 => self.samples[sample][2] += "0",
            4 => self.arguments[stage][0] += 1,
            5 => self.arguments[stage][1] += 1,
            6 => self.generations += 2,
            7 => self.is_chained ^= true,
            8 => self.has_temporary ^= true,
            9 => self.seed = self.seed.map_or(Some(1), |seed| (seed < 2).then_some(seed + 1)),
            10 => self.quorum = self.quorum % 3 + 1,
            _ => self.revision += 1,
        }
    }

    /// The submission of each stage, in dependency order.
    pub(super) fn submissions(&self) -> Result<Vec<Submit>, PipelineError> {
        let mut all: Vec<Submit> = Vec::new();
        for (number, name) in STAGES.into_iter().enumerate() {
            let stage = self.stage(number, &all.iter().map(|it| it.digest).collect::<Vec<_>>())?;
            let temporary = match (name, self.has_temporary) {
                ("split", true) => vec!["part-*".to_owned()],
                ("work" | "exchange", true) => vec!["out".to_owned()],
                _ => Vec::new(),
            };
            let manifest = self.manifest(number, stage, &all)?;
            all.iter_mut()
                .for_each(|it| it.options.is_read |= manifest.sources().contains(&it.digest));
            let options =
                SubmitOptions { reuse: ReuseMode::Units, temporary, ..SubmitOptions::default() };
            let digest = digest_of(&manifest);
            let signature = Signature([0; 64]);
            all.push(Submit {
                manifest,
                digest,
                submitter: SCIENTIST,
                signature,
                stored_bytes: 0,
                options,
            });
        }
        Ok(all)
    }

    fn stage(&self, number: usize, earlier: &[Digest]) -> Result<Stage, PipelineError> {
        let mut stage = Stage { outputs: &["out"], ..Stage::default() };
        let plan = &mut stage.plan;
        let read = |source: usize, output| input(Some(earlier[source]), output);
        match STAGES[number] {
            "split" => {
                let cells = self.samples.iter().flatten().flat_map(|cell| [cell, "\0"]).collect();
                let table =
                    Table::new(["sample", "group", "content"].map(str::to_owned).to_vec(), cells);
                plan.axes = vec![Axis {
                    name: "row".to_owned(),
                    values: Values::Table(table.map_err(missing)?),
                }];
                (stage.parameters, stage.outputs) = (&["{content}", "{sample}"], &["part-*"]);
            }
            "work" => {
                let name = "piece".to_owned();
                let output = "part-*".to_owned();
                plan.fan_out = Some(FanOut {
                    name,
                    source: earlier[0],
                    output,
                    items: Items::Files,
                    is_optional: self.arguments[0][1].is_multiple_of(2),
                    has_natural_order: true,
                });
                let mut control = read(0, "part-*");
                (control.dependency.is_control, control.dependency.path) = (true, None);
                plan.inputs = vec![read(0, "{piece}"), control];
            }
            "merge" => {
                plan.inputs = vec![gather(read(1, "out"), IfMissing::Omit)];
                plan.inputs[0].group_by = vec!["group".to_owned()];
                stage.parameters = &["{group}", "{input:from}"];
            }
            "exchange" => {
                plan.axes = vec![range("generation", self.generations), range("replica", 2)];
                plan.generations = Some("generation".to_owned());
                plan.inputs = vec![gather(input(None, "out"), IfMissing::Fail)];
                plan.inputs
                    .extend(self.is_chained.then(|| gather(read(2, "out"), IfMissing::Fail)));
                (stage.parameters, stage.outputs) =
                    (&["{generation}", "{replica}"], &["out", "converged"]);
                stage.stop = Some("converged");
            }
            "search" => {
                plan.axes = vec![range("n", CANDIDATES.into())];
                (stage.parameters, stage.outputs, stage.stop) = (&["{n}"], &["hit"], Some("hit"));
            }
            _ => {
                plan.inputs = vec![
                    gather(read(3, "out"), IfMissing::Fail),
                    gather(read(4, "hit"), IfMissing::Skip),
                ];
                plan.inputs[0].at.insert("generation".to_owned(), "last".to_owned());
                plan.inputs[0].dependency.path = Some("last-{replica}".to_owned());
            }
        }
        Ok(stage)
    }

    fn manifest(
        &self,
        number: usize,
        stage: Stage,
        earlier: &[Submit],
    ) -> Result<Manifest, PipelineError> {
        let Stage { parameters, outputs, plan, stop } = stage;
        let sources: Sources<'_> = earlier
            .iter()
            .map(|it| (it.digest, Producer { manifest: &it.manifest, digest: it.digest }))
            .collect();
        let is_deferred = plan.fan_out.is_some()
            || plan.sources().any(|it| sources[&it].manifest.plan().is_some());
        let example =
            plan.fan_out.as_ref().map(|it| example_axis(it, sources[&it.source].manifest));
        let linked = link(&plan, example.transpose()?, &sources, &BTreeSet::new(), is_deferred)?;
        let Linked { axes, dependencies } = linked.ok_or_else(|| missing("units"))?;
        let program =
            if STAGES[number] == "work" && self.seed.is_some() { "random" } else { STAGES[number] };
        let settings = self.arguments[number].map(|it| it.to_string());
        let args = [program]
            .into_iter()
            .chain(settings.iter().map(String::as_str))
            .chain(parameters.iter().copied());
        let name = format!("study/{}", STAGES[number]);
        let args = args.map(str::to_owned).collect();
        let outputs = outputs.iter().copied().map(str::to_owned).collect();
        let manifest = Manifest::new(Draft { name, args, outputs, axes, ..self.draft() })?
            .with_seed(self.seed)?
            .with_dependencies(dependencies)?
            .with_stop(Stop { output: stop.map(str::to_owned), failures: None })?
            .with_role(if is_deferred { Role::Deferred(Box::new(plan)) } else { Role::Plain })?;
        check_units(&manifest, &sources)?;
        Ok(manifest)
    }

    /// What all stages share.
    fn draft(&self) -> Draft {
        let quorum = self.quorum;
        let priority = self.revision;
        let cpu_ms_max = Span::hours(1 + u32::from(self.revision));
        let mut draft =
            draft(Policy { quorum, priority, cpu_ms_max, replicas_max: 64, ..Policy::default() });
        draft.app.memory_bytes_max += u64::from(self.revision) << 16;
        Draft { description: format!("revision {}", self.revision), ..draft }
    }
}

/// A job of one unit, which is outside the study.
pub(super) fn draft(policy: Policy) -> Draft {
    let module = Digest([1; 32]);
    let kind = Kind::Command;
    let profile = profile::PIPELINE;
    Draft {
        name: "probe".to_owned(),
        description: String::new(),
        app: AppVersion { module, module_bytes: 1_000, kind, memory_bytes_max: 1 << 20, profile },
        args: ["probe", "0", "0"].map(str::to_owned).to_vec(),
        env: BTreeMap::new(),
        inputs: Vec::new(),
        stdin: None,
        outputs: vec!["out".to_owned()],
        axes: Vec::new(),
        policy,
        secret: None,
    }
}

pub(super) fn digest_of(manifest: &Manifest) -> Digest {
    Digest::of(format!("{manifest:?}").as_bytes())
}

fn range(name: &str, count: u64) -> Axis {
    Axis {
        name: name.to_owned(),
        values: Values::Range { start: 0, end: count.cast_signed() - 1, step: 1 },
    }
}

/// An input from a stage, or else from the previous generation.
fn input(source: Option<Digest>, output: &str) -> PlannedInput {
    let (origin, path) = match source {
        Some(manifest) => (
            Origin::Stage {
                manifest,
                selection: Selection::Grid(Vec::new()),
                is_first_only: false,
            },
            "from",
        ),
        None => (Origin::Previous { first: None, gathered: Vec::new() }, "previous"),
    };
    let dependency = Dependency::new(origin, output.to_owned(), Some(path.to_owned()));
    PlannedInput { dependency, gathers: false, group_by: Vec::new(), at: BTreeMap::new() }
}

fn gather(mut input: PlannedInput, if_missing: IfMissing) -> PlannedInput {
    input.gathers = true;
    input.dependency.if_missing = if_missing;
    input
}
