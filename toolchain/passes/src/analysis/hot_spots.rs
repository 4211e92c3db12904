//! Prepares a module for a sampling profiler, and explains the functions that its samples hit.

use std::collections::BTreeMap;
use std::time::Duration;

use manyhands_wasm::backtrace::{Frame, Samples};
use manyhands_wasm::info::{ModuleInfo, to_u32};
use manyhands_wasm::names;
use manyhands_wasm::operator::accesses_memory;
use manyhands_wasm::refusal::Refusal;
use wasm_encoder::ValType::{self, F32, F64, I32, I64, V128};
use wasm_encoder::{BlockType, InstructionSink};
use wasmparser::{BinaryReaderError, FunctionBody, Operator};

use crate::analysis::long_double::is_long_double;
use crate::wasm::reencode::{Edits, Pass, Site, reencode};

/// The first byte of every vector instruction.
const VECTOR_PREFIX: u8 = 0xfd;

/// Small library functions that count as part of their callers.
const HELPERS: [&str; 8] = [
    "__multi3",
    "__ashlti3",
    "__ashrti3",
    "__lshrti3",
    "__udivmodti4",
    "__fe_getround",
    "__fe_raise_inexact",
    "scalbn",
];

/// The kind of code that a function has.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum CodeKind {
    /// It computes without vector instructions.
    Scalar,
    /// It computes with vector instructions.
    Vector,
    /// Most of its vector instructions only move single lanes to or from scalar code.
    ScalarisedVector,
    /// It copies or fills memory.
    BulkMemory,
    /// The emulation of `long double`.
    LongDouble,
    /// The emulation of fused multiply-add.
    FusedMultiplyAdd,
    /// The division of 128-bit integers.
    WideDivision,
    /// Throwing and catching.
    Exceptions,
}

/// A function with samples.
#[derive(Debug, Clone)]
pub struct HotSpot {
    /// Its index.
    pub function: u32,
    /// The CPU time in the function itself.
    pub time: Duration,
    /// The caller that accounts for the largest part of that time.
    pub caller: Option<u32>,
    /// The kind of its code.
    pub kind: CodeKind,
}

/// Adds an empty loop before each return. A profiler that samples at function entries and loop
/// headers can then attribute all time to the right function.
///
/// # Errors
/// A [`Refusal`] if `wasm` is malformed.
pub fn add_sample_points(wasm: &[u8]) -> Result<Vec<u8>, Refusal> {
    let info = ModuleInfo::read(wasm)?;
    reencode(wasm, &info, &mut SamplePoints(&info), Edits::default())
}

struct SamplePoints<'a>(&'a ModuleInfo<'a>);

impl Pass for SamplePoints<'_> {
    const SCRATCH: &'static [(u32, ValType)] = &[(2, I32), (2, I64), (2, F32), (2, F64), (2, V128)];

    fn rewrite<'a>(&self, mut code: Vec<Operator<'a>>) -> Vec<Operator<'a>> {
        code.insert(code.len().saturating_sub(1), Operator::Return);
        code
    }

    fn before(&mut self, operator: &Operator<'_>, site: Site, code: &mut InstructionSink<'_>) {
        if !matches!(operator, Operator::Return) {
            return;
        }
        let result = self.0.function_type(site.function).and_then(|ty| ty.results().last());
        let result = result.and_then(|ty| ValType::try_from(*ty).ok());
        let mut locals = (site.scratch..).step_by(2).zip(Self::SCRATCH);
        match locals.find(|(_, (_, ty))| Some(*ty) == result) {
            // An assignment that never runs keeps Cranelift from computing the result afterwards.
            Some((local, _)) => {
                code.local_set(local).i32_const(0).if_(BlockType::Empty);
                code.local_get(local + 1).local_set(local).end();
                code.loop_(BlockType::Empty).end().local_get(local)
            }
            None => code.loop_(BlockType::Empty).end(),
        };
    }
}

/// The functions of `wasm` that have samples, hottest first. `sampled` is the form that ran.
///
/// # Errors
/// A [`Refusal`] if `wasm` is malformed.
pub fn rank(wasm: &[u8], sampled: &[u8], samples: &Samples) -> Result<Vec<HotSpot>, Refusal> {
    let names: BTreeMap<u32, &str> = names::functions(wasm).collect();
    let name = |function: &u32| names.get(function).copied().unwrap_or_default();
    let mut callers: BTreeMap<u32, BTreeMap<Option<u32>, Duration>> = BTreeMap::new();
    let mut code_starts = BTreeMap::new();
    for (function, body) in ModuleInfo::read(sampled)?.defined_functions() {
        code_starts.insert(function, to_u32(body.get_operators_reader()?.original_position()));
    }
    for (stack, time) in samples {
        // The time before an entry is the caller's, unless the engine has unwound to a handler.
        let is_callers = stack.first().is_some_and(|Frame { function, offset }| {
            Some(offset) < code_starts.get(function)
                && library_kind(name(function)) != Some(CodeKind::Exceptions)
        });
        let frames = stack.iter().skip(is_callers.into()).map(|frame| &frame.function);
        let mut frames = frames.filter(|it| !HELPERS.contains(&name(it)));
        let Some(function) = frames.next() else { continue };
        *callers.entry(*function).or_default().entry(frames.next().copied()).or_default() += *time;
    }
    let mut spots = Vec::new();
    for (function, body) in ModuleInfo::read(wasm)?.defined_functions() {
        let Some(callers) = callers.get(&function) else { continue };
        let known = library_kind(name(&function));
        let kind = known.map_or_else(|| code_kind(wasm, body), Ok)?;
        let caller = callers.iter().max_by_key(|(_, time)| **time).and_then(|it| *it.0);
        spots.push(HotSpot { function, time: callers.values().sum(), caller, kind });
    }
    spots.sort_by_key(|spot| std::cmp::Reverse(spot.time));
    Ok(spots)
}

fn library_kind(name: &str) -> Option<CodeKind> {
    let kinds = [
        (CodeKind::BulkMemory, "memcpy memmove memset"),
        (CodeKind::LongDouble, "__extenddftf2 __trunctf* __fixtf* __floatditf __floatsitf"),
        (CodeKind::LongDouble, "__floatunditf __floatunsitf __fixunstf* __letf2 __getf2"),
        (CodeKind::FusedMultiplyAdd, "fma fmaf"),
        (CodeKind::WideDivision, "__udivti3 __umodti3 __divti3 __modti3"),
        (CodeKind::Exceptions, "_Unwind_* __gxx_personality* __cxa_throw __cxa_begin_catch"),
        (CodeKind::Exceptions, "__wasm_longjmp __wasm_setjmp_test"),
    ];
    let matches = |patterns: &str| patterns.split(' ').any(|it| names::matches(it, name));
    let listed = kinds.into_iter().find_map(|(kind, patterns)| matches(patterns).then_some(kind));
    listed.or_else(|| is_long_double(name).then_some(CodeKind::LongDouble))
}

fn code_kind(wasm: &[u8], body: &FunctionBody<'_>) -> Result<CodeKind, BinaryReaderError> {
    /// The opcodes of `extract_lane` and `replace_lane`, and those of `v128.const` and `splat`.
    const LANE_MOVES: std::ops::RangeInclusive<u8> = 0x15..=0x22;
    const CONSTRUCTORS: [u8; 7] = [0x0c, 0x0f, 0x10, 0x11, 0x12, 0x13, 0x14];
    /// Fewer are usual at the end of a reduction.
    const LANE_MOVES_MIN: u32 = 8;
    let (mut lane_moves, mut operations) = (0, 0);
    for operator in body.get_operators_reader()?.into_iter_with_offsets() {
        let (operator, offset) = operator?;
        let [VECTOR_PREFIX, opcode, ..] = wasm[offset..] else { continue };
        if LANE_MOVES.contains(&opcode) {
            lane_moves += 1;
        } else if !CONSTRUCTORS.contains(&opcode) && !accesses_memory(&operator) {
            operations += 1;
        }
    }
    Ok(match operations {
        _ if lane_moves >= LANE_MOVES_MIN.max(2 * operations) => CodeKind::ScalarisedVector,
        0 => CodeKind::Scalar,
        _ => CodeKind::Vector,
    })
}
