//! Finds the loops that can be *settled*: their work is computed at their exits from an induction
//! variable, instead of being counted in each iteration.
//!
//! A loop's *spine* is the code that no iteration can skip. `METERING.md` has the proof.

use std::collections::BTreeMap;

use manyhands_wasm::internal::Throwers;
use manyhands_wasm::weight::work_of;
use wasmparser::{FuncType, Operator};

use crate::meter::control::ControlStack;
use crate::meter::symbol::{PureExpr, Stack, Symbol};

/// The maximum number of exit conditions tracked per loop. Any others are treated as unknown.
const CONDITIONS_MAX: usize = 16;

/// A loop whose iteration count follows from a local's values at the loop's entry and exit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct LoopPlan {
    /// The loop's index within its function, in code order.
    pub(super) loop_index: u32,
    /// The local that is the induction variable.
    pub(super) variable: u32,
    /// Whether the variable is an `i64` rather than an `i32`.
    pub(super) is_i64: bool,
    /// The variable's increment per iteration; never zero.
    pub(super) step: i64,
    /// The work of the spine in one complete iteration.
    pub(super) spine_work: u64,
}

/// The state of the first pass over a function.
#[derive(Debug)]
pub(super) struct LoopFinder<'a> {
    control: ControlStack<'a>,
    imported: u32,
    throwers: &'a Throwers,
    loops: u32,
    current: Option<Candidate>,
    plans: Vec<LoopPlan>,
    has_branches: bool,
    /// Whether the previous instruction is a call that may throw.
    follows_throwing_call: bool,
}

impl<'a> LoopFinder<'a> {
    pub(super) fn new(
        types: &'a [FuncType],
        has_results: bool,
        imported: u32,
        throwers: &'a Throwers,
    ) -> Self {
        Self {
            control: ControlStack::new(types, has_results),
            imported,
            throwers,
            loops: 0,
            current: None,
            plans: Vec::new(),
            has_branches: false,
            follows_throwing_call: false,
        }
    }

    /// Returns the plans in loop order, and whether the function contains any block or loop.
    pub(super) fn finish(self) -> (Vec<LoopPlan>, bool) {
        (self.plans, self.has_branches)
    }

    /// Reads the next instruction.
    pub(super) fn read(&mut self, operator: &Operator<'_>) {
        if std::mem::take(&mut self.follows_throwing_call)
            && let Some(current) = &mut self.current
        {
            current.after_throwing_call(operator, &self.control);
        }
        self.has_branches |= matches!(
            operator,
            Operator::Block { .. }
                | Operator::Loop { .. }
                | Operator::If { .. }
                | Operator::TryTable { .. }
        );
        let is_end = matches!(operator, Operator::End);
        let top = self.control.top();
        if let Some(current) = self.current.take_if(|current| is_end && current.frame == top) {
            self.plans.extend(current.plan());
        }
        if let (Some(current), true) = (&mut self.current, self.control.is_reachable()) {
            current.read(operator, &self.control, self.imported);
            self.follows_throwing_call = self.throwers.throws(operator);
        }
        if matches!(operator, Operator::Loop { .. }) {
            // This replaces any enclosing candidate, which is not an innermost loop.
            let candidate = || Candidate::new(self.loops, self.control.top() + 1);
            self.current = self.control.is_reachable().then(candidate);
            self.loops += 1;
        }
        self.control.advance(operator);
    }
}

/// The innermost loop that is currently being read.
#[derive(Debug)]
struct Candidate {
    loop_index: u32,
    frame: usize,
    /// The work of the spine so far.
    work: u64,
    /// The work of the spine up to the loop's only back edge, once that has been read.
    work_at_back_edge: Option<u64>,
    locals: BTreeMap<u32, Tracked>,
    stack: Stack,
    /// The exit conditions on the spine.
    conditions: Vec<Condition>,
    /// Whether `conditions` covers every exit of the loop.
    knows_all_conditions: bool,
    is_eligible: bool,
}

#[derive(Debug, Clone, Copy)]
struct Tracked {
    value: Symbol,
    writes: u32,
}

#[derive(Debug, Clone, Copy)]
struct Condition {
    expr: PureExpr,
    /// Whether the condition is certain to end the loop if a local in it takes every value.
    can_exit: bool,
}

impl Candidate {
    fn new(loop_index: u32, frame: usize) -> Self {
        Self {
            loop_index,
            frame,
            work: 0,
            work_at_back_edge: None,
            locals: BTreeMap::new(),
            stack: Stack::default(),
            conditions: Vec::new(),
            knows_all_conditions: true,
            is_eligible: true,
        }
    }

    fn read(&mut self, operator: &Operator<'_>, control: &ControlStack<'_>, imported: u32) {
        if control.is_on_spine() {
            self.work = self.work.saturating_add(work_of(operator));
        }
        match operator {
            Operator::LocalGet { local_index } => {
                let value = self.value(*local_index);
                self.stack.push(value);
            }
            Operator::LocalSet { local_index } => self.write(*local_index, control.is_on_spine()),
            Operator::LocalTee { local_index } => {
                self.write(*local_index, control.is_on_spine());
                let value = self.value(*local_index);
                self.stack.push(value);
            }
            Operator::Br { relative_depth } => {
                self.record_branch(control.target(*relative_depth), None, control);
                self.stack.clear();
            }
            Operator::BrIf { relative_depth } => {
                let condition = self.stack.pop();
                self.record_branch(control.target(*relative_depth), Some(condition), control);
                self.stack.clear();
            }
            Operator::BrTable { targets } => {
                let mut depths = targets.targets().flatten().chain([targets.default()]);
                let stays_in_loop = depths.all(|depth| control.target(depth) > self.frame);
                self.is_eligible &= stays_in_loop;
                self.stack.clear();
            }
            Operator::Return | Operator::Throw { .. } | Operator::ThrowRef => {
                self.record_exit(None, control);
            }
            // A handler could continue the loop after a throw has already settled it.
            Operator::TryTable { .. } => self.is_eligible = false,
            // A host call may end the program, so the count must be up to date.
            Operator::Call { function_index } if *function_index < imported => {
                self.is_eligible = false;
            }
            other => self.stack.apply(other),
        }
    }

    /// Handles the instruction after a call that may throw. If the call never returns, the loop is
    /// settled before it. Otherwise an exception could leave the loop without settling it.
    fn after_throwing_call(&mut self, operator: &Operator<'_>, control: &ControlStack<'_>) {
        match operator {
            Operator::Unreachable => self.record_exit(None, control),
            _ => self.is_eligible = false,
        }
    }

    fn value(&self, local: u32) -> Symbol {
        let initial = Symbol::Linear { local, offset: 0, is_i64: false };
        self.locals.get(&local).map_or(initial, |tracked| tracked.value)
    }

    fn write(&mut self, local: u32, is_on_spine: bool) {
        let value = self.stack.pop();
        let tracked =
            self.locals.entry(local).or_insert(Tracked { value: Symbol::Unknown, writes: 0 });
        tracked.writes = tracked.writes.saturating_add(1);
        // A write after the back edge or off the spine does not happen in every iteration.
        let is_unconditional = is_on_spine && self.work_at_back_edge.is_none();
        tracked.value = if is_unconditional { value } else { Symbol::Unknown };
    }

    /// Records a branch. `condition` is `None` if the branch is unconditional.
    fn record_branch(
        &mut self,
        target: usize,
        condition: Option<Symbol>,
        control: &ControlStack<'_>,
    ) {
        if target > self.frame {
            return;
        }
        if target < self.frame {
            self.is_eligible &= condition.is_none() || !control.has_operands(target);
            self.record_exit(condition, control);
            return;
        }
        // The back edge: there must be only one, and it must be on the spine.
        self.is_eligible &= control.is_on_spine() && self.work_at_back_edge.is_none();
        if let Some(condition) = condition {
            self.add_exit_condition(condition, |expr| expr.reaches_zero);
        }
        self.work_at_back_edge = Some(self.work);
    }

    fn record_exit(&mut self, condition: Option<Symbol>, control: &ControlStack<'_>) {
        if self.work_at_back_edge.is_some() {
            // Code after the back edge runs only in the last iteration anyway.
            return;
        }
        match condition {
            Some(condition) if control.is_on_spine() => {
                self.add_exit_condition(condition, |expr| expr.reaches_nonzero);
            }
            Some(_) | None => self.knows_all_conditions = false,
        }
    }

    fn add_exit_condition(&mut self, condition: Symbol, can_exit: impl Fn(&PureExpr) -> bool) {
        match condition.expr() {
            Some(expr) if self.conditions.len() < CONDITIONS_MAX => {
                self.conditions.push(Condition { can_exit: can_exit(&expr), expr });
            }
            Some(_) | None => self.knows_all_conditions = false,
        }
    }

    /// The plan for the completely read loop, if it can be settled.
    fn plan(&self) -> Option<LoopPlan> {
        let spine_work = self.work_at_back_edge.filter(|_| self.is_eligible)?;
        let locals = self.conditions.iter().flat_map(|c| c.expr.locals).flatten();
        let (variable, (step, is_i64)) = locals
            .filter_map(|local| Some((local, self.induction(local)?)))
            .find(|(local, (step, _))| self.is_bounded(*local, *step))?;
        Some(LoopPlan { loop_index: self.loop_index, variable, is_i64, step, spine_work })
    }

    /// The increment of `local` and whether it is an `i64`, if each iteration adds a constant once.
    fn induction(&self, local: u32) -> Option<(i64, bool)> {
        match self.locals.get(&local)? {
            Tracked { value: Symbol::Linear { local: source, offset, is_i64 }, writes: 1 }
                if *source == local && *offset != 0 =>
            {
                Some((*offset, *is_i64))
            }
            _ => None,
        }
    }

    /// Whether the loop, if it terminates, does so before `local` repeats a value.
    fn is_bounded(&self, local: u32, step: i64) -> bool {
        let is_self_contained = |condition: &&Condition| {
            let others = condition.expr.locals.into_iter().flatten().filter(|l| *l != local);
            others.into_iter().all(|other| !self.locals.contains_key(&other))
        };
        let mut matching = self.conditions.iter().filter(is_self_contained);
        if self.knows_all_conditions && matching.clone().count() == self.conditions.len() {
            return true;
        }
        let visits_all_values = step % 2 != 0;
        visits_all_values
            && matching
                .any(|condition| condition.can_exit && condition.expr.locals.contains(&Some(local)))
    }
}
