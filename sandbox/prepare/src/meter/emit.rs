//! Emits a function with metering code.
//!
//! The work of straight-line code is known statically, and is *charged* to a counter before the
//! next branch or branch target. In a loop with a [`LoopPlan`], the code that every iteration runs
//! (the *spine*) is not charged; its work is computed (*settled*) at the loop's exits instead.

use manyhands_wasm::features::LOCALS_MAX;
use manyhands_wasm::info::LocalDecls;
use manyhands_wasm::internal::Throwers;
use manyhands_wasm::refusal::Refusal;
use manyhands_wasm::weight::{FUNCTION_ENTRY_WORK, work_of};
use wasm_encoder::{BlockType, InstructionSink, ValType};
use wasmparser::{FuncType, FunctionBody, Operator, OperatorsReader};

use crate::meter::control::ControlStack;
use crate::meter::counters::{ADDED_LOCALS, Counters};
use crate::meter::loops::{LoopFinder, LoopPlan};

/// The inputs that all functions of a module share.
#[derive(Debug, Clone, Copy)]
pub(super) struct Context<'a> {
    pub(super) wasm: &'a [u8],
    pub(super) types: &'a [FuncType],
    /// The number of imported functions.
    pub(super) imported: u32,
    /// The index of the counter global.
    pub(super) counter: u32,
    pub(super) throwers: &'a Throwers,
}

/// A function with metering code.
#[derive(Debug)]
pub(super) struct MeteredFunction {
    /// The encoded body, without its size prefix.
    pub(super) body: Vec<u8>,
    pub(super) loops: u32,
    /// The number of loops that are settled at their exits.
    pub(super) loops_settled: u32,
}

/// Adds metering code to a function.
pub(super) fn function(
    context: Context<'_>,
    body: &FunctionBody<'_>,
    ty: &FuncType,
) -> Result<MeteredFunction, Refusal> {
    let mut operators = body.get_operators_reader()?;
    let has_results = !ty.results().is_empty();
    let mut finder =
        LoopFinder::new(context.types, has_results, context.imported, context.throwers);
    for operator in operators.clone() {
        finder.read(&operator?);
    }
    let (plans, has_branches) = finder.finish();
    let locals = LocalDecls::read(body, ty.params().len())?;
    let result = match ty.results() {
        [] => Some(BlockType::Empty),
        [result] => ValType::try_from(*result).ok().map(BlockType::Result),
        _ => None,
    };
    // A function with one path, several results or too many locals charges the global directly.
    let wrapper = result.filter(|_| has_branches && locals.count < LOCALS_MAX - ADDED_LOCALS);
    let mut emitter = Emitter {
        context,
        counters: Counters { global: context.counter, local: locals.count },
        wrapper,
        control: ControlStack::new(context.types, has_results),
        plans: plans.into_iter().peekable(),
        loops: 0,
        loops_settled: 0,
        settled: None,
        is_flushed: true,
        pending: FUNCTION_ENTRY_WORK,
        out: Vec::with_capacity(body.range().len() * 2),
    };
    emitter.write_prologue(&locals);
    while !operators.eof() {
        let (operator, start) = operators.read_with_offset()?;
        let raw = &context.wasm[start..operators.original_position()];
        let ends_program = emitter.may_end_program(&operator, &operators);
        emitter.write(&operator, raw, ends_program);
    }
    let Emitter { out: body, loops, loops_settled, .. } = emitter;
    Ok(MeteredFunction { body, loops, loops_settled })
}

/// The settled loop that encloses the next instruction.
struct SettledLoop {
    plan: LoopPlan,
    frame: usize,
    /// The work of the spine so far.
    work: u64,
    /// Whether the code so far has updated the induction variable.
    is_stepped: bool,
}

struct Emitter<'a> {
    context: Context<'a>,
    counters: Counters,
    /// The type of the block that wraps the body, so that all exits reach one flush of the counter
    /// local. `None` if the function charges the global directly.
    wrapper: Option<BlockType>,
    control: ControlStack<'a>,
    plans: std::iter::Peekable<std::vec::IntoIter<LoopPlan>>,
    loops: u32,
    loops_settled: u32,
    settled: Option<SettledLoop>,
    /// Whether the counter local is zero on every path to this point.
    is_flushed: bool,
    /// The work since the last charge.
    pending: u64,
    out: Vec<u8>,
}

impl Emitter<'_> {
    fn write_prologue(&mut self, locals: &LocalDecls<'_>) {
        let Some(block) = self.wrapper else { return locals.write(&[], &mut self.out) };
        let added: [_; ADDED_LOCALS as usize] = [ValType::I64, ValType::I32, ValType::I64];
        locals.write(&added.map(|ty| (1, ty)), &mut self.out);
        InstructionSink::new(&mut self.out).block(block);
    }

    /// Whether `operator` is a host call, or a call that is followed by `unreachable`.
    fn may_end_program(&self, operator: &Operator<'_>, rest: &OperatorsReader<'_>) -> bool {
        match operator {
            Operator::Call { function_index } if *function_index < self.context.imported => true,
            Operator::Call { .. } | Operator::CallIndirect { .. } => {
                matches!(rest.clone().read(), Ok(Operator::Unreachable))
            }
            _ => false,
        }
    }

    fn write(&mut self, operator: &Operator<'_>, raw: &[u8], may_end_program: bool) {
        if self.control.is_reachable() {
            self.count(operator);
            self.write_reachable(operator, raw, may_end_program);
        } else {
            self.copy(operator, raw);
        }
        if matches!(operator, Operator::Loop { .. }) {
            self.loops += 1;
        }
        self.control.advance(operator);
        // Other paths may join here, with an unflushed count.
        let is_join = matches!(operator, Operator::Loop { .. } | Operator::Else | Operator::End);
        self.is_flushed &= !is_join;
    }

    fn count(&mut self, operator: &Operator<'_>) {
        let work = work_of(operator);
        let is_on_spine = self.control.is_on_spine();
        match &mut self.settled {
            Some(settled) if is_on_spine => settled.work = settled.work.saturating_add(work),
            Some(_) | None => self.pending = self.pending.saturating_add(work),
        }
    }

    fn write_reachable(&mut self, operator: &Operator<'_>, raw: &[u8], may_end_program: bool) {
        match operator {
            Operator::Loop { .. } => {
                self.charge();
                self.enter_loop();
            }
            Operator::If { .. } | Operator::Else | Operator::BrTable { .. } => self.charge(),
            Operator::End => {
                self.charge();
                if self.settled.as_ref().is_some_and(|s| s.frame == self.control.top()) {
                    self.settle();
                }
            }
            Operator::Br { relative_depth } => {
                self.charge();
                if self.exits_loop(*relative_depth) {
                    self.settle();
                }
            }
            Operator::BrIf { relative_depth } => {
                self.charge();
                if self.exits_loop(*relative_depth) {
                    // Settle only if the branch is taken.
                    InstructionSink::new(&mut self.out).if_(BlockType::Empty);
                    self.settle();
                    InstructionSink::new(&mut self.out).br(relative_depth + 1).end();
                    return;
                }
            }
            Operator::Return | Operator::Throw { .. } | Operator::ThrowRef => self.flush(),
            Operator::Unreachable => self.pending = 0,
            Operator::LocalSet { local_index } | Operator::LocalTee { local_index } => {
                if let Some(settled) = &mut self.settled {
                    settled.is_stepped |= settled.plan.variable == *local_index;
                }
            }
            _ if may_end_program => self.flush(),
            _ if self.context.throwers.throws(operator) => self.flush_before_throwing_call(),
            _ => {}
        }
        self.copy(operator, raw);
    }

    /// Copies an instruction. After the wrapper block's `end`, adds the flush and a final `end`.
    fn copy(&mut self, operator: &Operator<'_>, raw: &[u8]) {
        self.out.extend_from_slice(raw);
        if !matches!(operator, Operator::End) {
            return;
        }
        let top = self.control.top();
        if self.settled.as_ref().is_some_and(|settled| settled.frame == top) {
            self.settled = None;
        }
        if top == 0 && self.wrapper.is_some() {
            self.counters.flush(&mut InstructionSink::new(&mut self.out));
            self.out.extend_from_slice(raw);
        }
    }

    fn enter_loop(&mut self) {
        let (Some(_), Some(plan)) =
            (self.wrapper, self.plans.next_if(|plan| plan.loop_index == self.loops))
        else {
            return;
        };
        self.counters.save_entry_value(&mut InstructionSink::new(&mut self.out), &plan);
        let frame = self.control.top() + 1;
        self.settled = Some(SettledLoop { plan, frame, work: 0, is_stepped: false });
        self.loops_settled += 1;
    }

    fn exits_loop(&self, depth: u32) -> bool {
        self.settled.as_ref().is_some_and(|settled| self.control.target(depth) < settled.frame)
    }

    fn charge(&mut self) {
        let work = std::mem::take(&mut self.pending);
        let sink = &mut InstructionSink::new(&mut self.out);
        match self.wrapper {
            _ if work == 0 => {}
            Some(_) => {
                self.counters.charge(sink, work);
                self.is_flushed = false;
            }
            None => self.counters.charge_global(sink, work),
        }
    }

    fn settle(&mut self) {
        if let Some(SettledLoop { plan, work, is_stepped, .. }) = &self.settled {
            let sink = &mut InstructionSink::new(&mut self.out);
            self.counters.settle(sink, plan, *is_stepped, *work);
        }
    }

    /// Moves all work counted so far to the global. The charge comes first, so that a settlement
    /// never directly follows a guest's `if`: `strip` recognises loop exits by that sequence.
    fn flush(&mut self) {
        self.charge();
        self.settle();
        if self.wrapper.is_some() {
            self.counters.flush(&mut InstructionSink::new(&mut self.out));
            self.is_flushed = true;
        }
    }

    /// Like [`Self::flush`], but charges the global directly if the counter local is already zero.
    fn flush_before_throwing_call(&mut self) {
        if !self.is_flushed {
            return self.flush();
        }
        match std::mem::take(&mut self.pending) {
            0 => {}
            work => self.counters.charge_global(&mut InstructionSink::new(&mut self.out), work),
        }
    }
}
