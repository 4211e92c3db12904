//! The messages between the agent and a slot. Both sides always run the same build.

use bytes::Bytes;
use manyhands_sandbox::{GuestEnvironment, Input, Limits, Outcome, RunReport, Unit};
use prost::Message;

/// A request to a slot to run a unit.
#[derive(Clone, PartialEq, Message)]
pub struct Order {
    #[prost(string, repeated, tag = "1")]
    args: Vec<String>,
    #[prost(bytes = "bytes", tag = "2")]
    stdin: Bytes,
    #[prost(message, repeated, tag = "3")]
    inputs: Vec<File>,
    #[prost(bytes = "vec", tag = "4")]
    seed: Vec<u8>,
    /// The fields of [`Limits`], in declaration order.
    #[prost(uint64, repeated, tag = "5")]
    limits: Vec<u64>,
    #[prost(message, optional, tag = "6")]
    environment: Option<Environment>,
    /// The checkpoint to resume from.
    #[prost(bytes = "bytes", optional, tag = "7")]
    pub checkpoint: Option<Bytes>,
    /// Whether to hash the final state.
    #[prost(bool, tag = "8")]
    pub wants_state_hash: bool,
}

#[derive(Clone, PartialEq, Message)]
struct Environment {
    #[prost(string, repeated, tag = "1")]
    env: Vec<String>,
    #[prost(string, repeated, tag = "2")]
    outputs: Vec<String>,
}

/// An input or an output.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct File {
    #[prost(string, tag = "1")]
    pub(crate) name: String,
    #[prost(bytes = "bytes", tag = "2")]
    pub(crate) content: Bytes,
    /// Whether all units of the job have this input.
    #[prost(bool, tag = "3")]
    pub(crate) is_common: bool,
}

impl Order {
    /// Creates an order for `unit`, replacing its inputs with `inputs`.
    pub(crate) fn new(unit: Unit, inputs: Vec<File>) -> Self {
        let Limits { memory_bytes, output_bytes, scratch_bytes, files, log_bytes, cpu_ms } =
            unit.limits;
        let files = files.into();
        let log_bytes = log_bytes.into();
        let environment = unit.environment().cloned();
        Self {
            args: unit.args,
            stdin: unit.stdin,
            inputs,
            seed: unit.seed.to_vec(),
            limits: vec![memory_bytes, output_bytes, scratch_bytes, files, log_bytes, cpu_ms],
            environment: environment
                .map(|GuestEnvironment { env, outputs }| Environment { env, outputs }),
            checkpoint: None,
            wants_state_hash: false,
        }
    }

    pub(crate) fn into_unit(self) -> Option<Unit> {
        let [memory_bytes, output_bytes, scratch_bytes, files, log_bytes, cpu_ms] =
            self.limits.try_into().ok()?;
        let files = u32::try_from(files).ok()?;
        let log_bytes = u32::try_from(log_bytes).ok()?;
        let input = |file: File| {
            let input = Input::new(file.name, file.content);
            if file.is_common { input.common() } else { input }
        };
        Some(Unit {
            args: self.args,
            stdin: self.stdin,
            inputs: self.inputs.into_iter().map(input).collect(),
            seed: self.seed.try_into().ok()?,
            limits: Limits { memory_bytes, output_bytes, scratch_bytes, files, log_bytes, cpu_ms },
            furniture: self
                .environment
                .map(|Environment { env, outputs }| GuestEnvironment { env, outputs }),
        })
    }
}

impl From<Unit> for Order {
    fn from(unit: Unit) -> Self {
        let file = |input: &Input| File {
            name: input.path().to_owned(),
            content: input.bytes().clone(),
            is_common: input.is_common(),
        };
        let inputs = unit.inputs.iter().map(file).collect();
        Self::new(unit, inputs)
    }
}

/// The result of a run: its outputs or its program's failure. It is identical on every host.
#[derive(Clone, PartialEq, Message)]
pub struct Finished {
    #[prost(message, repeated, tag = "1")]
    pub(crate) outputs: Vec<File>,
    /// The digest of the program's failure; empty after a success.
    #[prost(bytes = "vec", tag = "2")]
    pub(crate) error: Vec<u8>,
    #[prost(string, tag = "3")]
    pub(crate) message: String,
    #[prost(uint64, tag = "4")]
    pub(crate) work: u64,
    #[prost(uint64, tag = "5")]
    pub(crate) steps: u64,
    #[prost(uint64, tag = "6")]
    pub(crate) memory_bytes_peak: u64,
    #[prost(bytes = "vec", tag = "7")]
    state_hash: Vec<u8>,
}

impl Finished {
    /// Extracts the result from a report. Returns `None` for a host error, an interrupted run, or
    /// outputs that are not inline.
    #[must_use]
    pub fn of(report: &RunReport) -> Option<Self> {
        let mut finished = Self {
            work: report.usage.work,
            steps: report.usage.steps,
            memory_bytes_peak: report.usage.memory_bytes_peak,
            state_hash: report.state_hash.map(Vec::from).unwrap_or_default(),
            ..Self::default()
        };
        match &report.outcome {
            Outcome::Success(outputs) => {
                for output in outputs {
                    let manyhands_sandbox::Content::Inline(content) = &output.content else {
                        return None;
                    };
                    let name = output.name.clone();
                    let content = content.clone();
                    finished.outputs.push(File { name, content, is_common: false });
                }
            }
            Outcome::AppError(error) => {
                (finished.error, finished.message) = (error.digest().to_vec(), error.to_string());
            }
            Outcome::HostError(_) | Outcome::Drained(_) | Outcome::Halted(_) => return None,
        }
        Some(finished)
    }
}

/// A checkpoint that a slot has taken.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct Checkpoint {
    #[prost(bytes = "bytes", tag = "1")]
    pub(crate) content: Bytes,
    #[prost(uint64, tag = "2")]
    pub(crate) step: u64,
    #[prost(bytes = "vec", tag = "3")]
    pub(crate) state_hash: Vec<u8>,
}
