//! A job file as it was written: keys and values, not yet their meaning.
//!
//! A field's comment is the format's reference. Keys that are not here are refused.

use std::collections::BTreeMap;

use serde::Deserialize;
use toml::Spanned;

/// The whole file, or one `[[stage]]` of it.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Written {
    /// The job's name for people.
    pub(super) name: Spanned<String>,
    /// What it is for.
    pub(super) description: Option<Spanned<String>>,
    /// The wasm module, relative to the job file.
    #[serde(default = "absent")]
    pub(super) module: Spanned<String>,
    /// `command` or `step`. May be left out: the module's exports tell.
    pub(super) kind: Option<Spanned<Kind>>,
    /// Whether to make the program resumable, so that an interrupted unit continues from a
    /// checkpoint. Default: true for commands built by `manyhands cc`, false for other programs.
    pub(super) checkpoint: Option<Spanned<bool>>,
    /// The program's arguments; `{axis}` stands for the unit's value on that axis.
    #[serde(default)]
    pub(super) args: Vec<Spanned<String>>,
    /// Variables of the program's environment; `{axis}` as in `args`.
    #[serde(default)]
    pub(super) env: BTreeMap<String, Spanned<toml::Value>>,
    /// Files that the job keeps of what the program writes into its working folder or below `/out`: names, patterns such as
    /// `"*.png"`, and folders. What the program prints is always kept, as `stdout`.
    #[serde(default)]
    pub(super) outputs: Vec<Spanned<String>>,
    /// What the program finds around it: 2 to 5. May be left out: the program and the job tell.
    pub(super) profile: Option<Spanned<u32>>,
    /// Makes a unit's random numbers depend only on this number and the unit's parameters.
    pub(super) seed: Option<u64>,
    /// The most memory that the program may use, such as `"64 MiB"`. Default: 256 MiB.
    pub(super) memory: Option<Spanned<String>>,
    /// Orders your own jobs, 0 to 255: those of higher priority are served first. It takes nothing from others. Default: 0.
    pub(super) priority: Option<Spanned<u8>>,
    /// What the program reads from its standard input.
    pub(super) stdin: Option<Spanned<Stdin>>,
    /// Files that the program finds under `/in`.
    #[serde(default)]
    pub(super) input: Vec<Spanned<Input>>,
    /// Whether only those may read the inputs who compute with them: `[[input]]`, `stdin` and the files of axes travel and
    /// are stored encrypted. Default: false.
    #[serde(default)]
    pub(super) private: bool,
    /// Whether browser tabs, which need no invite, may compute the job. Default: true.
    pub(super) browsers: Option<bool>,
    /// The sweep: one unit for each combination of values, the first axis changing slowest.
    #[serde(default)]
    pub(super) axis: Vec<Spanned<Axis>>,
    /// How sure to be, such as `"1e-3 against 20 % colluding"`; without it, `[quorum]` decides. See
    /// [`confidence`](super::confidence).
    pub(super) confidence: Option<Spanned<String>>,
    /// How many answers must agree, where no confidence is asked for.
    #[serde(default)]
    pub(super) quorum: Quorum,
    /// What one unit may cost.
    #[serde(default)]
    pub(super) limits: Limits,
    /// Outputs that only later units need. They are not fetched, and are discarded once those units
    /// have finished.
    #[serde(default)]
    pub(super) temporary: Vec<Spanned<String>>,
    /// The stages of a workflow. The file's other keys are their defaults.
    #[serde(default)]
    pub(super) stage: Vec<Spanned<Written>>,
}

fn absent() -> Spanned<String> {
    Spanned::new(0..0, String::new())
}

/// How the program is driven.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
pub(super) enum Kind {
    /// Runs once from beginning to end.
    Command,
    /// Is called step by step, and can be checkpointed between steps.
    Step,
}

/// Standard input. Its keys are those of an [`Input`].
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Stdin {
    /// A file, the same for every unit.
    pub(super) file: Option<Spanned<String>>,
    /// The unit's file on this axis.
    pub(super) axis: Option<Spanned<String>>,
    stage: Option<Spanned<String>>,
    job: Option<Spanned<u64>>,
    previous: Option<Spanned<String>>,
    output: Option<Spanned<String>>,
    #[serde(default)]
    at: BTreeMap<String, Spanned<toml::Value>>,
    first: Option<Box<Spanned<Input>>>,
}

impl From<Stdin> for Input {
    fn from(stdin: Stdin) -> Self {
        let Stdin { file, axis, stage, job, previous, output, at, first } = stdin;
        Self { file, axis, stage, job, previous, output, at, first, ..Self::default() }
    }
}

/// One `[[input]]`: exactly one of `file`, `files`, `axis`, `stage`, `job` and `previous`.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Input {
    /// Where the program finds it, such as `"sky.fil"` or `"/in/sky.fil"`; with `files`, the folder of all of them. May be
    /// left out with `file` and `files`: the files' own names.
    pub(super) path: Option<Spanned<String>>,
    /// One file, the same for every unit.
    pub(super) file: Option<Spanned<String>>,
    /// Several files, the same for every unit.
    pub(super) files: Option<Spanned<Patterns>>,
    /// The unit's file on this axis.
    pub(super) axis: Option<Spanned<String>>,
    /// An output of this stage. Its axes become this stage's, unless they are gathered or in `at`.
    pub(super) stage: Option<Spanned<String>>,
    /// The same of a job that was submitted before.
    pub(super) job: Option<Spanned<u64>>,
    /// An output of the unit one step earlier on this axis, which counts the generations.
    pub(super) previous: Option<Spanned<String>>,
    /// Which output. Default: `path`, or the only one there is.
    pub(super) output: Option<Spanned<String>>,
    /// With `stage` or `job`: one unit reads the outputs of all units.
    #[serde(default)]
    pub(super) gather: bool,
    /// With `stage` or `job`: one unit reads the outputs of all units with the same values on these
    /// axes.
    pub(super) group_by: Option<Spanned<Vec<Spanned<String>>>>,
    /// With `stage` or `job`: only the units with these values, such as `{ generation = "last" }`.
    #[serde(default)]
    pub(super) at: BTreeMap<String, Spanned<toml::Value>>,
    /// With `stage` or `job`: pairs of a unit and a unit that it reads, instead of matching axes.
    pub(super) pairs: Option<Vec<(u32, u32)>>,
    /// With `previous`: what the first generation reads. Default: nothing.
    pub(super) first: Option<Box<Spanned<Input>>>,
}

impl Input {
    /// Whether it has a key of an input that comes from other units.
    pub(super) fn is_dependent(&self) -> bool {
        let has_origin = self.stage.is_some() || self.job.is_some() || self.previous.is_some();
        let selects =
            self.gather || self.group_by.is_some() || self.pairs.is_some() || !self.at.is_empty();
        has_origin || selects || self.output.is_some() || self.first.is_some()
    }
}

impl Written {
    /// The inputs that come from other units, each with whether it is the standard input.
    pub(super) fn dependent_inputs(&self) -> Vec<(Spanned<Input>, bool)> {
        let stdin = self
            .stdin
            .iter()
            .map(|it| (Spanned::new(it.span(), it.get_ref().clone().into()), true));
        let files = self
            .input
            .iter()
            .filter(|it| it.get_ref().is_dependent())
            .map(|it| (it.clone(), false));
        files.chain(stdin).filter(|(input, _)| input.get_ref().is_dependent()).collect()
    }

    /// Those inputs, and what their first generations read.
    pub(super) fn origins(&self) -> Vec<Input> {
        let inputs = self.dependent_inputs().into_iter().map(|(input, _)| input.into_inner());
        inputs
            .flat_map(|mut input| {
                input.first.take().map(|it| it.into_inner()).into_iter().chain([input])
            })
            .collect()
    }
}

/// One `[[axis]]`: exactly one of `values`, `range`, `files` and `table`.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Axis {
    /// What placeholders and inputs call it. May be left out with `table`.
    pub(super) name: Option<Spanned<String>>,
    /// Texts and numbers, one by one.
    pub(super) values: Option<Spanned<Vec<Spanned<toml::Value>>>>,
    /// Whole numbers.
    pub(super) range: Option<Spanned<Range>>,
    /// Files, in the order of their paths.
    pub(super) files: Option<Spanned<Patterns>>,
    /// A table of comma-separated values, whose first line names the columns: one row after the other.
    pub(super) table: Option<Spanned<String>>,
}

impl Axis {
    /// What it is called.
    pub(super) fn name(&self) -> &str {
        self.name.as_ref().map_or("row", |name| name.get_ref())
    }
}

/// Whole numbers from `start` by `step` up to and including `end`.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Range {
    /// The first one.
    pub(super) start: i64,
    /// The last one, if a step falls on it.
    pub(super) end: i64,
    /// The distance; below zero it counts down. Default: 1.
    #[serde(default = "one")]
    pub(super) step: i64,
}

fn one() -> i64 {
    1
}

/// A glob such as `"data/*.fil"`, or several.
#[derive(Clone, Debug, Deserialize)]
#[serde(untagged)]
pub(super) enum Patterns {
    /// One.
    One(String),
    /// Several, matched in this order.
    Many(Vec<String>),
}

/// `[quorum]`.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Quorum {
    /// Equal answers of different volunteers that are needed. Default: 2.
    pub(super) size: Option<Spanned<u8>>,
    /// Copies of one unit at most, whatever becomes of them; with a confidence, those that are lost.
    /// Default: 8, or twice the size.
    pub(super) replicas: Option<Spanned<u8>>,
}

/// `[limits]` of one unit.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Limits {
    /// From handing out to report, such as `"1 day"`. Default: 7 days.
    pub(super) deadline: Option<Spanned<String>>,
    /// How long a silent host keeps its unit. Default: 10 minutes.
    pub(super) lease: Option<Spanned<String>>,
    /// CPU time. Default: 24 hours.
    pub(super) cpu: Option<Spanned<String>>,
    /// All outputs together. Default: 64 MiB.
    pub(super) output: Option<Spanned<String>>,
    /// What the program may write to standard error. Default: 64 KiB.
    pub(super) log: Option<Spanned<String>>,
}
