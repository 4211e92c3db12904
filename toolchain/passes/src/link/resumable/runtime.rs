//! The functions and globals that are added to a resumable program.
//!
//! Saved frames are stored in hidden pages above the program's memory. `memory.size` and
//! `memory.grow` are replaced to hide these pages, so the program's addresses do not change.

use manyhands_wasm::info::{ModuleInfo, to_u32};
use manyhands_wasm::interface::Kind;
use wasm_encoder::ValType::{I32, I64};
use wasm_encoder::{BlockType, ConstExpr, Function, InstructionSink};
use wasmparser::{MemoryType, Operator};

use crate::link::suspend::{Globals, Polls, REWINDING, RUNNING, Rewritten, Runtime, UNWINDING};

const PAGE_BITS: i32 = 16;
const PAGES_MAX: u32 = 1 << 16;

/// Space reserved for the frames of a typical stack, in addition to the largest frame.
const STACK_BYTES: u32 = 32 << 10;

/// `memory.copy` and `memory.fill` use one unit of fuel per 2^`BULK_BITS` bytes.
const BULK_BITS: i64 = 3;

/// Every 2^`DEPTH_BITS` bytes of saved frames lengthen the next step by `step_work`, so that deep
/// stacks are saved less often.
const DEPTH_BITS: i64 = 20;

/// The indices of the added globals and functions, and their parameters.
pub(super) struct StepRuntime {
    state: u32,
    cursor: u32,
    polls: Polls,
    /// The global with the memory size that the program sees.
    pages: u32,
    push_frame: u32,
    grow: u32,
    pub(super) step: u32,
    pages_initial: u32,
    pages_max: u32,
    step_work: i64,
}

impl Runtime for StepRuntime {
    fn globals(&self) -> Globals {
        Globals { state: self.state, cursor: self.cursor, polls: Some(self.polls) }
    }

    fn push_frame(&self) -> u32 {
        self.push_frame
    }

    fn replace(
        &self,
        operator: &Operator<'_>,
        scratch: u32,
        code: &mut InstructionSink<'_>,
    ) -> bool {
        let charge = |code: &mut InstructionSink<'_>| {
            code.local_tee(scratch).global_get(self.polls.fuel).local_get(scratch);
            code.i64_extend_i32_u().i64_const(BULK_BITS).i64_shr_u();
            code.i64_sub().global_set(self.polls.fuel);
        };
        match operator {
            Operator::MemorySize { .. } => code.global_get(self.pages),
            Operator::MemoryGrow { .. } => code.call(self.grow),
            Operator::MemoryCopy { .. } => {
                charge(code);
                code.memory_copy(0, 0)
            }
            Operator::MemoryFill { .. } => {
                charge(code);
                code.memory_fill(0)
            }
            _ => return false,
        };
        true
    }
}

impl StepRuntime {
    pub(super) fn new(info: &ModuleInfo<'_>, memory: &MemoryType, step_work: u32) -> Self {
        let (global, function) = (to_u32(info.globals.len()), to_u32(info.functions.len()));
        let pages = |pages: u64| u32::try_from(pages).unwrap_or(PAGES_MAX);
        Self {
            state: global,
            cursor: global + 1,
            pages: global + 2,
            polls: Polls { fuel: global + 3, refill: global + 4 },
            push_frame: function,
            grow: function + 1,
            step: function + 2,
            pages_initial: pages(memory.initial),
            pages_max: memory.maximum.map_or(PAGES_MAX, pages),
            step_work: step_work.into(),
        }
    }

    /// Adds the globals and functions. Returns how many hidden pages the memory must start with.
    pub(super) fn add_to(&self, module: &mut Rewritten<'_>, entry: u32, kind: Kind) -> u32 {
        let frame_bytes = module.frame_bytes_max;
        let spare_pages = (frame_bytes + STACK_BYTES).div_ceil(1 << PAGE_BITS);
        let pages = self.pages_initial.cast_signed();
        for value in [RUNNING, pages << PAGE_BITS, pages] {
            module.add_global(I32, &ConstExpr::i32_const(value));
        }
        // Only a step limits the fuel, so `_initialize` and `manyhands_warm` never suspend.
        for value in [i64::MAX / 2, self.step_work] {
            module.add_global(I64, &ConstExpr::i64_const(value));
        }
        module.add_function(&[I32], &[], self.push_frame_body(frame_bytes, spare_pages));
        module.add_function(&[I32], &[I32], self.grow_body(spare_pages));
        module.add_function(&[], &[I32], self.step_body(entry, kind));
        spare_pages
    }

    /// Builds `push_frame`, which traps if the memory limit leaves no space for another frame.
    fn push_frame_body(&self, frame_bytes: u32, spare_pages: u32) -> Function {
        let bytes = 0;
        let mut body = Function::new([]);
        let mut code = body.instructions();
        code.global_get(self.cursor).local_get(bytes).i32_add().global_set(self.cursor);
        code.global_get(self.cursor).i64_extend_i32_u().i64_const(frame_bytes.into()).i64_add();
        code.i64_const(PAGE_BITS.into()).i64_shr_u().i32_wrap_i64();
        code.memory_size(0).i32_lt_u().br_if(0);
        code.i32_const(spare_pages.cast_signed()).memory_grow(0).i32_const(-1).i32_ne().br_if(0);
        code.unreachable().end();
        body
    }

    /// Builds the replacement for `memory.grow`, which keeps at least `spare_pages` hidden pages.
    fn grow_body(&self, spare_pages: u32) -> Function {
        let (added, hidden, missing) = (0, 1, 2);
        let mut body = Function::new([(2, I32)]);
        let mut code = body.instructions();
        code.i32_const(-1).local_get(added);
        code.i32_const(self.pages_max.cast_signed()).global_get(self.pages).i32_sub();
        code.i32_gt_u().br_if(0);

        code.memory_size(0).global_get(self.pages).i32_sub().local_set(hidden);
        code.local_get(added).i32_const(spare_pages.cast_signed()).i32_add();
        code.local_get(hidden).i32_sub().local_tee(missing);
        code.i32_const(0).local_get(missing).i32_const(0).i32_gt_s().select();
        code.memory_grow(0).i32_const(-1).i32_eq().br_if(0).drop();

        // Zero the hidden pages that become visible, since they contain old frames.
        code.global_get(self.cursor).i32_const(0);
        code.local_get(added).local_get(hidden).local_get(added).local_get(hidden).i32_lt_u();
        code.select().i32_const(PAGE_BITS).i32_shl().memory_fill(0);

        code.global_get(self.pages);
        code.global_get(self.pages).local_get(added).i32_add().global_set(self.pages);
        code.global_get(self.pages).i32_const(PAGE_BITS).i32_shl().global_set(self.cursor).end();
        body
    }

    /// Builds the new `manyhands_step`.
    fn step_body(&self, entry: u32, kind: Kind) -> Function {
        let Polls { fuel, refill } = self.polls;
        let mut body = Function::new([]);
        let mut code = body.instructions();
        code.global_get(self.state).if_(BlockType::Empty);
        code.i32_const(REWINDING).global_set(self.state);
        code.global_get(self.cursor).global_get(self.pages).i32_const(PAGE_BITS).i32_shl();
        code.i32_sub().i64_extend_i32_u().i64_const(self.step_work).i64_mul();
        code.i64_const(DEPTH_BITS).i64_shr_u();
        code.i64_const(self.step_work).i64_add().global_set(refill);
        code.else_().i64_const(self.step_work).global_set(fuel).end();

        code.call(entry);
        if kind == Kind::Command {
            code.i32_const(1);
        }
        code.i32_const(0).global_get(self.state).i32_const(UNWINDING).i32_ne().select().end();
        body
    }
}
