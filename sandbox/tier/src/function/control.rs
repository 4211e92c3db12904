//! Translates blocks, loops and branches.

use std::collections::BTreeMap;

use wasmparser::{BlockType, BrTable, Operator};

use super::translator::{Frame, Target, Translator};
use crate::error::{INSTRUCTION, Result};
use crate::ir::{Type, Value};

impl Translator<'_> {
    /// Whether `operator` is unreachable, and so needs no translation.
    pub(super) fn skips(&mut self, operator: &Operator<'_>) -> bool {
        use Operator::{Block, Else, End, If, Loop, TryTable};
        match (self.unreachable_depth, operator) {
            (0, _) | (1, End | Else) => return false,
            (_, Block { .. } | Loop { .. } | If { .. } | TryTable { .. }) => {
                self.unreachable_depth += 1;
            }
            (_, End) => self.unreachable_depth -= 1,
            _ => {}
        }
        true
    }

    pub(super) fn control(&mut self, operator: &Operator<'_>) -> Result<()> {
        match operator {
            Operator::Block { blockty } => drop(self.open_block(*blockty)?),
            Operator::Loop { blockty } => {
                let params = self.open_block(*blockty)?;
                let header = self.new_target(params.iter().map(|value| value.ty));
                self.jump(&header);
                self.stack.truncate(self.stack.len() - params.len());
                self.enter(&header);
                self.frame().header = Some(header);
            }
            Operator::If { blockty } => {
                let (condition, likelihood) = self.pop_condition();
                let params = self.open_block(*blockty)?;
                let (then, otherwise) = (self.code.label(), self.code.label());
                self.code.write(format_args!("br {condition}, {then}, {otherwise}{likelihood}"));
                self.code.start(then);
                self.frame().otherwise = Some((otherwise, params));
            }
            Operator::TryTable { try_table } => {
                let handler = self.write_handler(&try_table.catches)?;
                self.open_block(try_table.ty)?;
                self.frame().handler = handler;
            }
            Operator::Else => _ = self.end_arm(),
            Operator::End => {
                // An `if` without an `else` has an empty one.
                while self.end_arm() {}
                self.frames.pop().iter().for_each(|frame| self.enter(&frame.end));
            }
            Operator::Br { relative_depth } => self.branch(*relative_depth as usize),
            Operator::Return => self.branch(self.frames.len() - 1),
            Operator::BrIf { relative_depth } => {
                let (condition, likelihood) = self.pop_condition();
                let target = self.pass_operands(*relative_depth as usize);
                self.code.jump_if(&condition, target, likelihood);
            }
            Operator::BrTable { targets } => self.switch(targets)?,
            Operator::Unreachable => {
                self.code.trap();
                self.unreachable_depth = 1;
            }
            _ => return Err(INSTRUCTION),
        }
        Ok(())
    }

    /// Opens a construct that takes `params` values from the stack.
    pub(super) fn open(&mut self, params: usize, results: &[Type]) {
        let (end, handler) = (self.new_target(results.iter().copied()), self.handler());
        let height = self.stack.len() - params;
        self.frames.push(Frame { end, header: None, height, otherwise: None, handler });
    }

    /// Returns the construct's parameters, which stay on the stack.
    fn open_block(&mut self, ty: BlockType) -> Result<Vec<Value>> {
        let (params, results) = match ty {
            BlockType::Empty => (0, Vec::new()),
            BlockType::Type(result) => (0, vec![Type::of(result)?]),
            BlockType::FuncType(index) => {
                let ty = &self.module.info.types[index as usize];
                (ty.params().len(), Type::all_of(ty.results())?)
            }
        };
        self.open(params, &results);
        Ok(self.stack[self.stack.len() - params..].to_vec())
    }

    fn frame(&mut self) -> &mut Frame {
        self.frames.last_mut().unwrap_or_else(|| unreachable!("the module was validated"))
    }

    fn new_target(&mut self, types: impl Iterator<Item = Type>) -> Target {
        Target {
            label: self.code.label(),
            operands: types.map(|it| self.code.variable(it)).collect(),
        }
    }

    /// Ends the current sequence of instructions. Returns whether an `else` has started.
    fn end_arm(&mut self) -> bool {
        let (end, height) = (self.frame().end.clone(), self.frame().height);
        if std::mem::take(&mut self.unreachable_depth) == 0 {
            self.jump(&end);
        }
        self.stack.truncate(height);
        let Some((otherwise, params)) = self.frame().otherwise.take() else { return false };
        self.code.start(otherwise);
        self.stack.extend(params);
        true
    }

    fn enter(&mut self, target: &Target) {
        self.code.start(target.label);
        self.stack.extend(target.operands.iter().map(|operand| self.code.get(*operand)));
    }

    fn jump(&mut self, target: &Target) {
        self.set_operands(target);
        self.code.jump(target.label);
    }

    fn branch(&mut self, depth: usize) {
        let target = self.pass_operands(depth);
        self.code.jump(target);
        self.unreachable_depth = 1;
    }

    fn switch(&mut self, table: &BrTable<'_>) -> Result<()> {
        let (index, mut labels, mut cases) = (self.pop(), BTreeMap::new(), String::new());
        let mut label =
            |depth: u32| *labels.entry(depth).or_insert_with(|| self.pass_operands(depth as usize));
        for (case, depth) in table.targets().enumerate() {
            cases += &format!(" i32 {case}, {}", label(depth?));
        }
        let default = label(table.default());
        self.code.write(format_args!("switch {index}, {default} [{cases}]"));
        self.unreachable_depth = 1;
        Ok(())
    }
}
