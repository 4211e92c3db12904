//! The sandbox's side of a running guest: what the guest's calls act on.

use std::collections::BTreeMap;
use std::io::{self, Read, Write};

use bytes::Bytes;
use manyhands_core::base::limits::OUTPUTS_MAX;
use manyhands_core::job::manifest::kept::stands_for;

use crate::codec::{Decoder, Encoder, malformed};
use crate::descriptors::Descriptors;
use crate::diagnostics::Diagnostics;
use crate::failure::Limit;
use crate::files::{Files, NodeId};
use crate::log::Log;
use crate::outcome::Output;
use crate::random::Random;
use crate::unit::{COMMON_SEED, GuestEnvironment, LOG_BYTES_MAX, Limits, Unit, UnitError};

/// Where the guest's clocks stand when it begins in the first profile: 2020-01-01T00:00:00Z, in nanoseconds.
const CLOCK_START_NS: u64 = 1_577_836_800_000_000_000;

/// The earliest time at which they stand in others, 2018-01-01T00:00:00Z, and how much later they may: 8 years and a half.
const CLOCK_EARLIEST_NS: u64 = 1_514_764_800_000_000_000;
const CLOCK_LATER_NS: u64 = (1 << 28) * 1_000_000_000;

/// Where they stand while a program warms up: no unit begins earlier, so that no program sees time go back.
const CLOCK_WARM_NS: u64 = CLOCK_EARLIEST_NS - 365 * 86_400 * 1_000_000_000;

/// How far a clock goes on each time that the guest looks at it. A program that waits for a time to
/// come thus gets there, and a program that measures itself never divides by zero.
pub(crate) const CLOCK_TICK_NS: u64 = 1_000_000;

/// What the names of outputs begin with that are files.
const OUT: &str = "out/";

/// Most files that are named although they are not kept.
const LEFT_NAMED_MAX: usize = 100;

/// Names of all outputs together; they travel in one message.
const OUTPUT_NAMES_BYTES_MAX: usize = 1 << 20;

/// Everything outside of the guest's memory and globals that can influence it.
#[derive(Debug)]
pub(crate) struct Host {
    // Given by the unit.
    pub(crate) args: Vec<String>,
    pub(crate) env: Vec<String>,
    /// Which files are kept; `None` if all below `/out` are.
    outputs: Option<Vec<String>>,
    pub(crate) stdin: Bytes,
    pub(crate) limits: Limits,
    // Changed by the guest: the part that a checkpoint holds.
    pub(crate) files: Files,
    pub(crate) descriptors: Descriptors,
    pub(crate) clock_ns: u64,
    pub(crate) random: Random,
    pub(crate) stdout: Vec<u8>,
    pub(crate) log: Log,
    pub(crate) progress_ppm: u32,
    /// Files that the guest left, and that are not kept: the first of them, by name.
    pub(crate) left: Vec<String>,
    /// Whether the memory limit refused an allocation. Not in checkpoints.
    pub(crate) hit_memory_limit: bool,
    /// `None` unless the run records them. Not in checkpoints.
    pub(crate) diagnostics: Option<Diagnostics>,
}

impl Host {
    /// The host as `unit` begins.
    pub(crate) fn new(unit: Unit) -> Result<Self, UnitError> {
        unit.validate()?;
        let clock_ns = clock_start_ns(&unit);
        let mut files = Files::new(&unit.inputs, &unit.limits, unit.furniture.is_some())?;
        files.date(clock_ns);
        let (env, outputs) = match unit.furniture {
            Some(GuestEnvironment { env, outputs }) => (env, Some(outputs)),
            None => (Vec::new(), None),
        };
        Ok(Self {
            files,
            env,
            outputs,
            left: Vec::new(),
            hit_memory_limit: false,
            diagnostics: None,
            descriptors: Descriptors::new(),
            clock_ns,
            random: Random::new(unit.seed),
            stdout: Vec::new(),
            log: Log::new(unit.limits.log_bytes.min(LOG_BYTES_MAX)),
            progress_ppm: 0,
            args: unit.args,
            stdin: unit.stdin,
            limits: unit.limits,
        })
    }

    /// Looks at the clock.
    pub(crate) fn now_ns(&mut self) -> u64 {
        self.clock_ns = self.clock_ns.saturating_add(CLOCK_TICK_NS);
        self.clock_ns
    }

    /// Adds to standard output, which is an artefact and so has the artefacts' limit.
    pub(crate) fn write_stdout(&mut self, bytes: &[u8]) -> Result<(), Limit> {
        let before = self.stdout.len() as u64;
        let after = before.saturating_add(bytes.len() as u64);
        if after > self.limits.output_bytes {
            return Err(Limit::OutputBytes);
        }
        self.files.charge(before, after)?;
        self.stdout.extend_from_slice(bytes);
        Ok(())
    }

    /// Lets go of a node that a descriptor, or a directory, referred to until now.
    pub(crate) fn release(&mut self, node: NodeId) {
        if !self.descriptors.refer_to(node) {
            self.files.release(node);
        }
    }

    /// The artefacts, sorted by name; standard output only if there was any.
    pub(crate) fn outputs(&mut self) -> Result<Vec<Output>, Limit> {
        let mut files = self.files.outputs();
        if let Some(kept) = &self.outputs {
            let is_kept = |path: &str| kept.iter().any(|written| stands_for(written, path));
            let left = files.keys().filter(|path| !is_kept(path)).take(LEFT_NAMED_MAX);
            self.left = left.cloned().collect();
            files.retain(|path, _| is_kept(path));
        }
        let files_bytes: u64 = files.values().map(|(_, bytes)| bytes).sum();
        let names_bytes: usize = files.keys().map(|path| OUT.len() + path.len()).sum();
        if names_bytes > OUTPUT_NAMES_BYTES_MAX
            || self.outputs.is_some() && files.len() >= OUTPUTS_MAX
        {
            return Err(Limit::Files);
        }
        if files_bytes.saturating_add(self.stdout.len() as u64) > self.limits.output_bytes {
            return Err(Limit::OutputBytes);
        }
        // Moved, not copied: an output can take gigabytes. Links give one file several names.
        let mut taken = BTreeMap::new();
        let output = |(path, (node, _))| {
            let bytes = taken.entry(node).or_insert_with(|| Bytes::from(self.files.take(node)));
            Output::inline(format!("{OUT}{path}"), bytes.clone())
        };
        let mut outputs: Vec<Output> = files.into_iter().map(output).collect();
        // "out/…" comes before "stdout", so the order is already right.
        if !self.stdout.is_empty() {
            let stdout = std::mem::take(&mut self.stdout);
            outputs.push(Output::inline("stdout".to_owned(), stdout.into()));
        }
        Ok(outputs)
    }

    pub(crate) fn encode<W: Write>(&self, to: &mut Encoder<W>) -> io::Result<()> {
        to.u64(self.clock_ns)?;
        self.random.encode(to)?;
        to.u32(self.progress_ppm)?;
        self.log.encode(to)?;
        to.bytes(&self.stdout)?;
        self.files.encode(to)?;
        self.descriptors.encode(to)
    }

    /// Takes the state of a checkpoint into a host that is as the unit begins.
    pub(crate) fn restore<R: Read>(&mut self, from: &mut Decoder<R>) -> io::Result<()> {
        self.clock_ns = from.u64()?;
        self.random.restore(from)?;
        self.progress_ppm = from.u32()?;
        self.log.restore(from)?;
        let stdout = from.bytes(self.limits.output_bytes)?;
        self.write_stdout(&stdout).map_err(|_limit| malformed("more output than the limit"))?;
        self.files.restore(from)?;
        self.descriptors = Descriptors::decode(from)?;
        for node in self.descriptors.nodes() {
            self.files
                .kind(node)
                .map_err(|_errno| malformed("an open file that does not exist"))?;
        }
        Ok(())
    }
}

/// Where the clocks of a unit stand when it begins.
fn clock_start_ns(unit: &Unit) -> u64 {
    if unit.furniture.is_none() {
        return CLOCK_START_NS;
    }
    if unit.seed == COMMON_SEED {
        return CLOCK_WARM_NS;
    }
    let drawn = blake3::keyed_hash(&unit.seed, b"clock");
    let drawn = drawn.as_bytes().first_chunk().copied().map_or(0, u64::from_le_bytes);
    CLOCK_EARLIEST_NS + drawn % CLOCK_LATER_NS
}
