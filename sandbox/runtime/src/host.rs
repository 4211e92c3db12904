//! The host side of a running guest: the state that its WASI calls read and change.

use std::collections::BTreeMap;
use std::io::{self, Read, Write};
use std::sync::Arc;

use bytes::Bytes;
use manyhands_core::base::limits::OUTPUTS_MAX;
use manyhands_core::job::manifest::output_pattern::matches;

use crate::codec::{Decoder, Encoder, malformed};
use crate::descriptors::Descriptors;
use crate::diagnostics::Diagnostics;
use crate::failure::{HostError, HostErrorKind, Limit};
use crate::files::{Files, NodeId};
use crate::log::Log;
use crate::monitor::Monitor;
use crate::outcome::Output;
use crate::preview::Preview;
use crate::random::Random;
use crate::unit::{GuestEnvironment, LOG_BYTES_MAX, Limits, Unit, WARM_UP_SEED};

/// The initial clock value in sandbox profile 2: 2020-01-01T00:00:00Z.
const CLOCK_START_NS: u64 = 1_577_836_800_000_000_000;

/// In later profiles, the seed picks a start time within 8.5 years from 2018-01-01T00:00:00Z.
const CLOCK_EARLIEST_NS: u64 = 1_514_764_800_000_000_000;
const CLOCK_RANGE_NS: u64 = (1 << 28) * 1_000_000_000;

/// The clock during warm-up. It precedes all start times, so time never goes backwards.
const CLOCK_WARM_UP_NS: u64 = CLOCK_EARLIEST_NS - 365 * 86_400 * 1_000_000_000;

/// How far the clock advances on each read. Busy-waiting therefore ends, and a program that times
/// itself never divides by zero.
pub(crate) const CLOCK_TICK_NS: u64 = 1_000_000;

/// The name prefix of output files.
const OUT_PREFIX: &str = "out/";

/// The maximum number of discarded files that a report lists.
const DISCARDED_FILES_MAX: usize = 100;

/// The limit on the total length of the output names, which must fit into one message.
const OUTPUT_NAMES_BYTES_MAX: usize = 1 << 20;

/// All state, other than the guest's memory and globals, that can influence the guest.
#[derive(Debug)]
pub(crate) struct HostState {
    // Fixed by the unit.
    pub(crate) args: Vec<String>,
    pub(crate) env: Vec<String>,
    /// The patterns of the files to collect. `None` collects everything below `/out`.
    output_patterns: Option<Vec<String>>,
    pub(crate) stdin: Bytes,
    pub(crate) limits: Limits,
    clock_start_ns: u64,
    // Changed by the guest, and saved in checkpoints.
    pub(crate) files: Files,
    pub(crate) descriptors: Descriptors,
    pub(crate) clock_ns: u64,
    pub(crate) random: Random,
    pub(crate) stdout: Vec<u8>,
    pub(crate) log: Log,
    pub(crate) progress_ppm: u32,
    /// The newest preview that the driver has not taken. Not in checkpoints.
    pub(crate) preview: Option<Preview>,
    /// The first files, by name, that are not returned. Not in checkpoints.
    pub(crate) discarded_files: Vec<String>,
    /// Whether the memory limit refused an allocation. Not in checkpoints.
    pub(crate) hit_memory_limit: bool,
    /// Whether the guest learnt a time without advancing the clock: from a file, or by waiting
    /// until a given time. Not in checkpoints.
    pub(crate) has_seen_time: bool,
    /// `None` unless the run collects diagnostics. Not in checkpoints.
    pub(crate) diagnostics: Option<Diagnostics>,
    /// Gets a copy of what the guest prints. Not in checkpoints.
    pub(crate) monitor: Arc<Monitor>,
}

impl HostState {
    /// Creates the initial state for `unit`.
    pub(crate) fn new(unit: Unit) -> Result<Self, HostError> {
        let invalid = |error| HostError::new(HostErrorKind::Input, error);
        unit.validate().map_err(invalid)?;
        let clock_ns = clock_start_ns(&unit);
        let environment = unit.environment().cloned();
        let mut files =
            Files::new(&unit.inputs, &unit.limits, environment.is_some()).map_err(invalid)?;
        files.init_times(clock_ns);
        let (env, output_patterns) = match environment {
            Some(GuestEnvironment { env, outputs }) => (env, Some(outputs)),
            None => (Vec::new(), None),
        };
        Ok(Self {
            files,
            env,
            output_patterns,
            discarded_files: Vec::new(),
            hit_memory_limit: false,
            has_seen_time: false,
            diagnostics: None,
            monitor: Arc::default(),
            descriptors: Descriptors::new(),
            clock_start_ns: clock_ns,
            clock_ns,
            random: Random::new(unit.seed),
            stdout: Vec::new(),
            log: Log::new(unit.limits.log_bytes.min(LOG_BYTES_MAX)),
            progress_ppm: 0,
            preview: None,
            args: unit.args,
            stdin: unit.stdin,
            limits: unit.limits,
        })
    }

    /// Like [`new`](Self::new), with a monitor that other threads have.
    pub(crate) fn monitored(unit: Unit, monitor: Arc<Monitor>) -> Result<Self, HostError> {
        Ok(Self { monitor, ..Self::new(unit)? })
    }

    /// Advances the clock by one tick, and returns the new time.
    pub(crate) fn now_ns(&mut self) -> u64 {
        self.clock_ns = self.clock_ns.saturating_add(CLOCK_TICK_NS);
        self.clock_ns
    }

    /// Whether the guest has observed nothing that derives from the seed. From before a checkpoint,
    /// only random bytes and readings of the clock count.
    pub(crate) fn has_ignored_seed(&self) -> bool {
        self.random.is_unused() && self.clock_ns == self.clock_start_ns && !self.has_seen_time
    }

    /// Appends to standard output, which counts toward the output limit.
    pub(crate) fn write_stdout(&mut self, bytes: &[u8]) -> Result<(), Limit> {
        let before = self.stdout.len() as u64;
        let after = before.saturating_add(bytes.len() as u64);
        if after > self.limits.output_bytes {
            return Err(Limit::OutputBytes);
        }
        self.files.charge(before, after)?;
        self.stdout.extend_from_slice(bytes);
        self.monitor.lock().stdout.write(bytes);
        Ok(())
    }

    pub(crate) fn write_stderr(&mut self, bytes: &[u8]) {
        self.log.write(bytes);
        self.monitor.lock().stderr.write(bytes);
    }

    /// Frees `node` if it is unlinked and no descriptor refers to it.
    pub(crate) fn release(&mut self, node: NodeId) {
        if !self.descriptors.refers_to(node) {
            self.files.release(node);
        }
    }

    /// Takes the outputs, sorted by name. Standard output is included only if it is not empty.
    pub(crate) fn take_outputs(&mut self) -> Result<Vec<Output>, Limit> {
        let mut files = self.files.outputs();
        if let Some(patterns) = &self.output_patterns {
            let is_collected = |path: &str| patterns.iter().any(|pattern| matches(pattern, path));
            let discarded = files.keys().filter(|path| !is_collected(path));
            self.discarded_files = discarded.take(DISCARDED_FILES_MAX).cloned().collect();
            files.retain(|path, _| is_collected(path));
        }
        let files_bytes: u64 = files.values().map(|(_, bytes)| bytes).sum();
        let names_bytes: usize = files.keys().map(|path| OUT_PREFIX.len() + path.len()).sum();
        if names_bytes > OUTPUT_NAMES_BYTES_MAX
            || self.output_patterns.is_some() && files.len() >= OUTPUTS_MAX
        {
            return Err(Limit::Files);
        }
        if files_bytes.saturating_add(self.stdout.len() as u64) > self.limits.output_bytes {
            return Err(Limit::OutputBytes);
        }
        // Move the content, which can be gigabytes. Links can give one file several names.
        let mut contents = BTreeMap::new();
        let output = |(path, (node, _))| {
            let bytes =
                contents.entry(node).or_insert_with(|| Bytes::from(self.files.take_content(node)));
            Output::inline(format!("{OUT_PREFIX}{path}"), bytes.clone())
        };
        let mut outputs: Vec<Output> = files.into_iter().map(output).collect();
        // "out/…" sorts before "stdout", so the list stays sorted.
        if !self.stdout.is_empty() {
            let stdout = std::mem::take(&mut self.stdout);
            outputs.push(Output::inline("stdout".to_owned(), stdout.into()));
        }
        Ok(outputs)
    }

    /// Records that all files are discarded, because the program failed.
    pub(crate) fn discard_files(&mut self) {
        self.discarded_files = self.files.outputs().into_keys().take(DISCARDED_FILES_MAX).collect();
    }

    /// Stops collecting diagnostics, and returns them.
    pub(crate) fn take_diagnostics(&mut self) -> Option<Diagnostics> {
        let mut diagnostics = self.diagnostics.take()?;
        diagnostics.hit_memory_limit |= self.hit_memory_limit;
        Some(diagnostics)
    }

    pub(crate) fn encode<W: Write>(&self, encoder: &mut Encoder<W>) -> io::Result<()> {
        encoder.u64(self.clock_ns)?;
        self.random.encode(encoder)?;
        encoder.u32(self.progress_ppm)?;
        self.log.encode(encoder)?;
        encoder.bytes(&self.stdout)?;
        self.files.encode(encoder)?;
        self.descriptors.encode(encoder)
    }

    /// Restores a checkpoint into a newly created state.
    pub(crate) fn restore<R: Read>(&mut self, decoder: &mut Decoder<R>) -> io::Result<()> {
        self.clock_ns = decoder.u64()?;
        self.random.restore(decoder)?;
        self.progress_ppm = decoder.u32()?;
        self.log.restore(decoder)?;
        self.monitor.lock().stderr.write(self.log.text().as_bytes());
        let stdout = decoder.bytes(self.limits.output_bytes)?;
        self.write_stdout(&stdout)
            .map_err(|_limit| malformed("the saved standard output is too long"))?;
        self.files.restore(decoder)?;
        self.descriptors = Descriptors::decode(decoder)?;
        for node in self.descriptors.nodes() {
            self.files.kind(node).map_err(|_errno| malformed("a file that was open is missing"))?;
        }
        Ok(())
    }
}

fn clock_start_ns(unit: &Unit) -> u64 {
    if unit.environment().is_none() {
        return CLOCK_START_NS;
    }
    if unit.seed == WARM_UP_SEED {
        return CLOCK_WARM_UP_NS;
    }
    let hash = blake3::keyed_hash(&unit.seed, b"clock");
    let random = hash.as_bytes().first_chunk().copied().map_or(0, u64::from_le_bytes);
    CLOCK_EARLIEST_NS + random % CLOCK_RANGE_NS
}
