//! Builds the dataflow graph for control flow, calls and exceptions. Values merge at labels, and
//! their bits are observed when they leave the function. A *clean* value has the same bits on every
//! machine.

use manyhands_wasm::info::to_u32;
use wasmparser::{BinaryReaderError, BlockType, Catch, FuncType, Operator, TryTable};

use super::state::{Frame, Kind, TryScope, Walk};
use crate::nan::graph::{CLEAN, Need, Node};

/// The number of operands that a branch to `frame` passes.
fn branch_arity(frame: &Frame) -> usize {
    if frame.kind == Kind::Loop { frame.params } else { frame.results }
}

impl Walk<'_> {
    /// Returns whether `operator` is unreachable, and tracks the nesting of unreachable blocks.
    pub(super) fn skip_unreachable(&mut self, operator: &Operator<'_>) -> bool {
        let Some(depth) = &mut self.dead_depth else { return false };
        match operator {
            Operator::Block { .. }
            | Operator::Loop { .. }
            | Operator::If { .. }
            | Operator::TryTable { .. } => *depth += 1,
            Operator::End if *depth > 0 => *depth -= 1,
            Operator::Else if *depth > 0 => {}
            Operator::End | Operator::Else => return false,
            _ => {}
        }
        true
    }

    /// Handles control flow and calls. Returns `false` for any other instruction.
    pub(super) fn visit_control(
        &mut self,
        operator: &Operator<'_>,
    ) -> Result<bool, BinaryReaderError> {
        match operator {
            Operator::Block { blockty } => self.enter(Kind::Block, *blockty),
            Operator::Loop { blockty } => self.enter(Kind::Loop, *blockty),
            Operator::If { blockty } => {
                self.pop();
                self.enter(Kind::If, *blockty);
            }
            Operator::TryTable { try_table } => {
                self.begin_try(try_table);
                self.enter(Kind::Block, try_table.ty);
            }
            Operator::Throw { tag_index } => {
                let ty = self.info.tags.get(*tag_index as usize);
                // The payload leaves the function like call arguments, so it must be clean.
                self.observe_arguments(ty.and_then(|ty| self.info.types.get(*ty as usize)));
                self.dead_depth = Some(0);
            }
            Operator::ThrowRef => self.dead_depth = Some(0),
            Operator::Else => self.begin_else(),
            Operator::End => self.end(),
            Operator::Br { relative_depth } => self.jump(*relative_depth),
            Operator::BrIf { relative_depth } => {
                self.pop();
                self.branch(*relative_depth);
            }
            Operator::BrTable { targets } => {
                self.pop();
                for target in targets.targets() {
                    self.branch(target?);
                }
                self.jump(targets.default());
            }
            Operator::Return => self.jump(self.outermost_depth()),
            Operator::Unreachable => self.dead_depth = Some(0),
            Operator::Call { function_index } => {
                self.call(self.info.function_type(*function_index));
            }
            Operator::CallIndirect { type_index, .. } => {
                self.pop();
                self.call(self.info.types.get(*type_index as usize));
            }
            _ => return Ok(false),
        }
        Ok(true)
    }

    fn outermost_depth(&self) -> u32 {
        to_u32(self.frames.len()).saturating_sub(1)
    }

    fn enter(&mut self, kind: Kind, ty: BlockType) {
        let (params, results) = match ty {
            BlockType::Empty => (0, 0),
            BlockType::Type(_) => (0, 1),
            BlockType::FuncType(index) => {
                let ty = self.info.types.get(index as usize);
                ty.map_or((0, 0), |ty| (ty.params().len(), ty.results().len()))
            }
        };
        self.last_label += 1;
        let label = self.last_label;
        let height = self.stack.len().saturating_sub(params);
        let (target, else_values) = match kind {
            Kind::Loop => (Some(self.begin_loop(label, height)), None),
            Kind::If => (None, Some(self.snapshot(params))),
            Kind::Block | Kind::Function => (None, None),
        };
        self.frames.push(Frame { kind, label, height, params, results, target, else_values });
    }

    /// Replaces the loop's parameters and the tracked locals with phis that back edges can extend.
    fn begin_loop(&mut self, label: u32, height: usize) -> Vec<Node> {
        let graph = &mut self.graph;
        let values = self.stack[height..].iter_mut().chain(&mut self.env);
        let replace_with_phi = |value: &mut Node| {
            *value = graph.phi(label, &[*value]);
            *value
        };
        values.map(replace_with_phi).collect()
    }

    /// Copies the top `operands` values of the stack, followed by the tracked locals.
    fn snapshot(&self, operands: usize) -> Vec<Node> {
        let from = self.stack.len().saturating_sub(operands);
        self.stack[from..].iter().chain(&self.env).copied().collect()
    }

    /// Continues from a [`Self::snapshot`], whose operands go on top of `height` stack values.
    fn restore(&mut self, height: usize, mut values: Vec<Node>) {
        self.env = values.split_off(values.len().saturating_sub(self.env.len()));
        self.stack.truncate(height);
        self.stack.append(&mut values);
    }

    fn jump(&mut self, depth: u32) {
        self.branch(depth);
        self.dead_depth = Some(0);
    }

    /// Merges the branch operands and the tracked locals into the label at `depth`.
    fn branch(&mut self, depth: u32) {
        let Some(index) = self.frames.len().checked_sub(1 + depth as usize) else { return };
        let frame = &self.frames[index];
        if frame.kind == Kind::Function {
            let results = self.stack.len().saturating_sub(frame.results);
            for result in &self.stack[results..] {
                self.graph.observe(*result, Need::Bits);
            }
            return;
        }
        let values = self.snapshot(branch_arity(frame));
        self.merge(index, values);
    }

    /// Merges operands and tracked locals into the label of the frame at `index`.
    fn merge(&mut self, index: usize, values: Vec<Node>) {
        let frame = &mut self.frames[index];
        if frame.kind == Kind::Function {
            return;
        }
        let Some(target) = &mut frame.target else {
            frame.target = Some(values);
            return;
        };
        for (current, value) in target.iter_mut().zip(values) {
            *current = self.graph.merge(frame.label, *current, value);
        }
    }

    fn begin_else(&mut self) {
        if self.dead_depth.take().is_none() {
            self.branch(0);
        }
        let Some(frame) = self.frames.last_mut() else { return };
        let (height, values) = (frame.height, frame.else_values.take());
        self.restore(height, values.unwrap_or_default());
    }

    fn end(&mut self) {
        let top = self.frames.len().saturating_sub(1);
        drop(self.try_scopes.pop_if(|scope| scope.frame == top));
        let is_reachable = self.dead_depth.take().is_none();
        if self.frames.last().is_some_and(|frame| frame.kind == Kind::Loop) {
            // Branches to a loop go to its header, so its end is reached only by falling through.
            self.frames.pop();
            self.dead_depth = if is_reachable { None } else { Some(0) };
            return;
        }
        if is_reachable {
            self.branch(0);
        }
        if let Some(values) = self.frames.last_mut().and_then(|frame| frame.else_values.take()) {
            // An `if` without `else`: its parameters are its results.
            self.merge(self.frames.len() - 1, values);
        }
        let Some(frame) = self.frames.pop() else { return };
        match frame.target {
            Some(values) => self.restore(frame.height, values),
            None => self.dead_depth = Some(0),
        }
    }

    /// Merges the tracked locals into the label of each catch clause. A handler may see a local's
    /// value from before the `try_table`, or any value assigned inside it.
    fn begin_try(&mut self, table: &TryTable) {
        self.last_label += 1;
        let (label, graph) = (self.last_label, &mut self.graph);
        let env: Vec<Node> = self.env.iter().map(|value| graph.phi(label, &[*value])).collect();
        if let Some(outer) = self.try_scopes.last() {
            // An uncaught exception propagates to the enclosing `try_table`.
            graph.edges.extend(env.iter().copied().zip(outer.env.iter().copied()));
        }
        for catch in &table.catches {
            let (Catch::One { label, .. }
            | Catch::OneRef { label, .. }
            | Catch::All { label }
            | Catch::AllRef { label }) = *catch;
            let Some(index) = self.frames.len().checked_sub(1 + label as usize) else { continue };
            // The payload was clean when it was thrown.
            let payload = std::iter::repeat_n(CLEAN, branch_arity(&self.frames[index]));
            self.merge(index, payload.chain(env.iter().copied()).collect());
        }
        self.try_scopes.push(TryScope { frame: self.frames.len(), env });
    }

    fn call(&mut self, ty: Option<&FuncType>) {
        self.observe_arguments(ty);
        self.stack.extend(std::iter::repeat_n(CLEAN, ty.map_or(0, |ty| ty.results().len())));
    }

    fn observe_arguments(&mut self, ty: Option<&FuncType>) {
        for argument in self.pop_many(ty.map_or(0, |ty| ty.params().len())) {
            self.graph.observe(argument, Need::Bits);
        }
    }
}
