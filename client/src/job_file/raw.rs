//! The TOML schema of a job file, before validation. Unknown keys are rejected.

use std::collections::BTreeMap;

use serde::Deserialize;
use toml::Spanned;

/// The top level of the file, or one `[[stage]]`.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct RawJob {
    /// The job's display name.
    pub(super) name: Spanned<String>,
    /// Selects the file's defaults. Default: 1.
    pub(super) edition: Option<Spanned<u32>>,
    pub(super) description: Option<Spanned<String>>,
    /// The path of the WebAssembly module, relative to the job file.
    #[serde(default = "missing_module")]
    pub(super) module: Spanned<String>,
    /// A Linux command to run instead of a module: a list of arguments, or a shell script.
    pub(super) command: Option<Spanned<Command>>,
    /// The command's software: a conda environment or lock file, a root folder, or a tar archive.
    /// Default: only bash and the usual tools.
    pub(super) image: Option<Spanned<String>>,
    /// The number of cores of each unit of a command. Default: 1.
    pub(super) cores: Option<Spanned<u16>>,
    /// Default: detected from the module's exports.
    pub(super) kind: Option<Spanned<Kind>>,
    /// Whether to make the program resumable, so that an interrupted unit continues from a
    /// checkpoint. Default: true for commands built by `manyhands cc`, false for other programs.
    pub(super) checkpoint: Option<Spanned<bool>>,
    /// What advances the program's clock. Default: each read.
    pub(super) clock: Option<Spanned<Clock>>,
    /// The program's arguments; `{axis}` stands for the unit's value on that axis.
    #[serde(default)]
    pub(super) args: Vec<Spanned<String>>,
    /// The program's environment variables, with `{axis}` placeholders as in `args`.
    #[serde(default)]
    pub(super) env: BTreeMap<String, Spanned<toml::Value>>,
    /// The files to return from the program's working folder or `/out`: names, patterns such as
    /// `"*.png"`, and folders. Standard output is always returned, as `stdout`.
    #[serde(default)]
    pub(super) outputs: Vec<Spanned<String>>,
    /// The entries of `outputs` that a unit need not write.
    #[serde(default)]
    pub(super) optional: Vec<Spanned<String>>,
    /// When to skip the remaining units.
    pub(super) stop: Option<Spanned<Stop>>,
    /// The sandbox profile, 2 to 7. Default: detected from the program and the job.
    pub(super) profile: Option<Spanned<u32>>,
    /// Makes a unit's random numbers depend only on this number and the unit's parameters.
    pub(super) seed: Option<u64>,
    /// Whether stages with the same `seed` share their random numbers.
    pub(super) streams: Option<Spanned<Streams>>,
    /// The memory limit, such as `"64 MiB"`. Default: 256 MiB, or 1 GiB for each core of a command.
    pub(super) memory: Option<Spanned<String>>,
    /// 0 to 255; higher runs first. It applies only among the jobs of one scientist. Default: 0.
    pub(super) priority: Option<Spanned<u8>>,
    pub(super) stdin: Option<Spanned<Stdin>>,
    /// Input files, which appear under `/in` in the sandbox.
    #[serde(default)]
    pub(super) input: Vec<Spanned<Input>>,
    /// Whether to encrypt `[[input]]`, `stdin` and the files of axes in transit and in storage, so
    /// that only hosts that compute the job can read them. Default: false.
    #[serde(default)]
    pub(super) private: bool,
    /// Whether browser tabs, which need no invite, may compute the job. Default: true.
    pub(super) browsers: Option<bool>,
    /// The group whose hosts alone may compute the job, or `"*"`. Default: any host.
    pub(super) hosts: Option<Spanned<String>>,
    /// Whether to hide the job from other members. Default: the grid's setting.
    pub(super) confidential: Option<Spanned<bool>>,
    /// The sweep: one unit for each combination of values, the first axis changing slowest.
    #[serde(default)]
    pub(super) axis: Vec<Spanned<Axis>>,
    /// An error bound such as `"1e-3 against 20 % colluding"`, as an alternative to `[quorum]`. See
    /// [`confidence`](super::confidence).
    pub(super) confidence: Option<Spanned<String>>,
    #[serde(default)]
    pub(super) quorum: Quorum,
    #[serde(default)]
    pub(super) limits: Limits,
    /// Outputs that only later units need. They are not fetched, and are discarded once those units
    /// have finished.
    #[serde(default)]
    pub(super) temporary: Vec<Spanned<String>>,
    /// What volunteers and the site's visitors may see.
    pub(super) public: Option<Spanned<Public>>,
    /// The stages of a workflow. The file's other keys are their defaults.
    #[serde(default)]
    pub(super) stage: Vec<Spanned<RawJob>>,
}

/// A missing `module` is marked by an empty span, since a stage may inherit the key.
fn missing_module() -> Spanned<String> {
    Spanned::new(0..0, String::new())
}

/// The value of `command`.
#[derive(Clone, Debug, Deserialize)]
#[serde(untagged, expecting = "`command` must be a string, or a list of strings")]
pub(super) enum Command {
    Script(String),
    Arguments(Vec<String>),
}

/// The `[public]` table.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Public {
    pub(super) title: Spanned<String>,
    pub(super) summary: Option<Spanned<String>>,
    /// A web page about the research.
    pub(super) link: Option<Spanned<String>>,
    /// The path of a PNG or JPEG file, relative to the job file.
    pub(super) picture: Option<Spanned<String>>,
    /// Whether anyone may download the results from the site. Default: false.
    #[serde(default)]
    pub(super) results: bool,
}

/// The `stop` table.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Stop {
    /// An output that ends the trajectory of the unit that writes it, or else the job.
    pub(super) output: Option<String>,
    /// The number of failed units that ends the job.
    pub(super) failures: Option<u32>,
}

/// How the sandbox runs the program.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
pub(super) enum Kind {
    /// Runs once, from `main` to its end.
    Command,
    /// Called step by step, and can be checkpointed between steps.
    Step,
}

/// How the random numbers of units with equal parameters relate across stages.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
pub(super) enum Streams {
    Independent,
    Common,
}

/// What advances a program's clock, besides sleeping.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
pub(super) enum Clock {
    /// Each read, by a fixed amount.
    Reads,
    /// The work count.
    Work,
}

/// Standard input. Its keys are those of an [`Input`].
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Stdin {
    /// A file, the same for every unit.
    pub(super) file: Option<Spanned<String>>,
    /// The unit's file on this axis.
    pub(super) axis: Option<Spanned<String>>,
    pub(super) stage: Option<Spanned<String>>,
    job: Option<Spanned<u64>>,
    previous: Option<Spanned<String>>,
    pub(super) output: Option<Spanned<String>>,
    #[serde(default)]
    at: BTreeMap<String, Spanned<toml::Value>>,
    first: Option<Box<Spanned<Input>>>,
    #[serde(default)]
    pub(super) optional: bool,
}

impl From<Stdin> for Input {
    fn from(stdin: Stdin) -> Self {
        let Stdin { file, axis, stage, job, previous, output, at, first, optional } = stdin;
        Self { file, axis, stage, job, previous, output, at, first, optional, ..Self::default() }
    }
}

/// One `[[input]]`: exactly one of `file`, `files`, `axis`, `stage`, `job` and `previous`.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Input {
    /// The path that the program sees, such as `"sky.fil"` or `"/in/sky.fil"`. With `files`, it is
    /// their folder. With `file` and `files`, it defaults to the file names.
    pub(super) path: Option<Spanned<String>>,
    /// One file, the same for every unit.
    pub(super) file: Option<Spanned<String>>,
    /// Several files, the same for every unit.
    pub(super) files: Option<Spanned<Patterns>>,
    /// The unit's file on this axis, or in this column of a table.
    pub(super) axis: Option<Spanned<String>>,
    /// Read an output of this stage, and inherit its axes unless they are gathered or in `at`.
    pub(super) stage: Option<Spanned<String>>,
    /// Like `stage`, for a job that is already submitted.
    pub(super) job: Option<Spanned<u64>>,
    /// An output of the unit one step earlier on this axis, which counts the generations.
    pub(super) previous: Option<Spanned<String>>,
    /// The output to read: a file, a folder or a pattern. Default: `path`, or else the only output.
    pub(super) output: Option<Spanned<String>>,
    /// One unit reads the outputs of all units of the stage, job or previous generation.
    #[serde(default)]
    pub(super) gather: bool,
    /// Like `gather`, for the units with the same values of these parameters.
    pub(super) group_by: Option<Spanned<Vec<Spanned<String>>>>,
    /// With `stage` or `job`: only the units with these values, such as `{ generation = "last" }`.
    #[serde(default)]
    pub(super) at: BTreeMap<String, Spanned<toml::Value>>,
    /// With `stage` or `job`: pairs of a unit and a unit that it reads, instead of matching axes.
    pub(super) pairs: Option<Vec<(u32, u32)>>,
    /// With `previous`: the input of the first generation. Default: nothing.
    pub(super) first: Option<Box<Spanned<Input>>>,
    /// Whether a unit runs without this input if its cell is empty or its predecessor has no file.
    #[serde(default)]
    pub(super) optional: bool,
}

impl Input {
    /// Whether it asks for the outputs of many units.
    pub(super) fn gathers(&self) -> bool {
        self.gather || self.group_by.is_some()
    }

    /// Whether any key for reading other units' outputs is set.
    pub(super) fn is_dependent(&self) -> bool {
        let has_origin = self.stage.is_some() || self.job.is_some() || self.previous.is_some();
        let selects = self.gathers() || self.pairs.is_some() || !self.at.is_empty();
        has_origin || selects || self.output.is_some() || self.first.is_some()
    }
}

impl RawJob {
    /// The inputs that come from other units, each with whether it is the standard input.
    pub(super) fn dependent_inputs(&self) -> Vec<(Spanned<Input>, bool)> {
        let stdin = self.stdin.iter();
        let stdin = stdin.map(|it| (Spanned::new(it.span(), it.get_ref().clone().into()), true));
        let files = self.input.iter().filter(|it| it.get_ref().is_dependent());
        let files = files.map(|it| (it.clone(), false));
        files.chain(stdin).filter(|(input, _)| input.get_ref().is_dependent()).collect()
    }

    /// The inputs that come from other units, and their `first` tables.
    pub(super) fn origins(&self) -> Vec<Input> {
        let inputs = self.dependent_inputs().into_iter().map(|(input, _)| input.into_inner());
        let with_first =
            |mut input: Input| [input.first.take().map(|it| it.into_inner()), Some(input)];
        inputs.flat_map(with_first).flatten().collect()
    }

    /// The axes and columns whose files the units read, each with whether that input is optional.
    pub(super) fn columns_read(&self) -> Vec<(Spanned<String>, bool)> {
        let stdin = self.stdin.iter().map(|it| it.get_ref().clone().into());
        let inputs = self.input.iter().map(|it| it.get_ref().clone()).chain(stdin);
        let inputs = inputs.filter(|input: &Input| !input.is_dependent()).chain(self.origins());
        inputs.filter_map(|input| Some((input.axis?, input.optional))).collect()
    }

    /// The axes whose values another stage writes.
    pub(super) fn fan_outs(&self) -> impl Iterator<Item = &Spanned<Axis>> {
        self.axis.iter().filter(|axis| axis.get_ref().stage.is_some())
    }
}

/// One `[[axis]]`: exactly one of `values`, `range`, `files` and `table`, or with `stage` one of
/// `files`, `table` and `lines`.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Axis {
    /// The name that placeholders and inputs use. Optional with `table`.
    pub(super) name: Option<Spanned<String>>,
    /// An explicit list of strings and numbers.
    pub(super) values: Option<Spanned<Vec<Spanned<toml::Value>>>>,
    pub(super) range: Option<Spanned<Range>>,
    /// Files, sorted by path.
    pub(super) files: Option<Spanned<Patterns>>,
    /// A CSV file with a header. Each row is one value of the axis.
    pub(super) table: Option<Spanned<String>>,
    /// The stage whose outputs give the values.
    pub(super) stage: Option<Spanned<String>>,
    /// With `stage`: an output that has one value on each line.
    pub(super) lines: Option<Spanned<String>>,
    /// With `stage` and `table`: the columns that become parameters.
    pub(super) columns: Option<Vec<String>>,
}

/// The name of a table's axis, if the file gives it none.
pub(super) const ROW: &str = "row";

/// The same, if the table has a column called [`ROW`].
pub(super) const OTHER_ROW: &str = "row.number";

impl Axis {
    pub(super) fn name(&self) -> &str {
        self.name.as_ref().map_or(ROW, |name| name.get_ref())
    }
}

/// Integers from `start` up to and including `end`.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Range {
    pub(super) start: i64,
    /// Included only if a step lands on it.
    pub(super) end: i64,
    /// A negative step counts down. Default: 1.
    #[serde(default = "default_step")]
    pub(super) step: i64,
}

fn default_step() -> i64 {
    1
}

/// A glob such as `"data/*.fil"`, or several.
#[derive(Clone, Debug, Deserialize)]
#[serde(untagged)]
pub(super) enum Patterns {
    One(String),
    /// Matched in this order.
    Many(Vec<String>),
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Quorum {
    /// The number of volunteers whose results must agree. Default: 2.
    pub(super) size: Option<Spanned<u8>>,
    /// Maximum number of replicas of a unit. With a confidence, only lost replicas count. Default:
    /// 8 or twice `size`, whichever is greater.
    pub(super) replicas: Option<Spanned<u8>>,
}

/// The `[limits]` table, which applies to each unit.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Limits {
    /// Time from the start of a lease to the report, such as `"1 day"`. Default: 7 days.
    pub(super) deadline: Option<Spanned<String>>,
    /// How long a lease lasts without renewal. Default: 10 minutes.
    pub(super) lease: Option<Spanned<String>>,
    /// CPU time. Default: 24 hours.
    pub(super) cpu: Option<Spanned<String>>,
    /// Total size of the outputs. Default: 64 MiB.
    pub(super) output: Option<Spanned<String>>,
    /// Size of standard error. Default: 64 KiB.
    pub(super) log: Option<Spanned<String>>,
}
