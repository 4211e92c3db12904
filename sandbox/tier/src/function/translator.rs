//! The state of a function's translation: its operand stack, and its open constructs.

use std::collections::BTreeSet;

use crate::ir::{Builder, Label, Likelihood, Type, Value, Variable};
use crate::module::{Exit, Module};

/// The copy of the module's first table, which has only the translated functions.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Table {
    pub(crate) length: u32,
}

impl Table {
    pub(crate) const SYMBOL: &str = "@table";
    /// The type of an entry: a type's ID, and a function.
    pub(crate) const ENTRY: &str = "{i32, ptr}";
}

/// A block, and the variables in which it receives its operands.
#[derive(Clone, Debug)]
pub(super) struct Target {
    pub(super) label: Label,
    pub(super) operands: Vec<Variable>,
}

/// An open construct, or the function itself.
#[derive(Debug)]
pub(super) struct Frame {
    pub(super) end: Target,
    /// The start of a loop, which is where its branches go.
    pub(super) header: Option<Target>,
    /// The height of the stack below the construct's parameters.
    pub(super) height: usize,
    /// The `else` of an `if` with its parameters, until it starts.
    pub(super) otherwise: Option<(Label, Vec<Value>)>,
    /// The block that gets the exceptions from inside this construct.
    pub(super) handler: Label,
}

pub(super) struct Translator<'a> {
    pub(super) module: &'a Module<'a>,
    pub(super) table: Table,
    pub(super) code: Builder,
    /// The start of the linear memory.
    pub(super) memory: Value,
    pub(super) locals: Vec<Variable>,
    pub(super) stack: Vec<Value>,
    pub(super) frames: Vec<Frame>,
    /// Zero in reachable code. Otherwise one more than the constructs that it has opened.
    pub(super) unreachable_depth: usize,
    /// Where an exception leaves the function.
    pub(super) unwind: Label,
    /// The latest value that is expected to be zero.
    pub(super) rarely_true: Option<Value>,
    pub(super) exits: BTreeSet<Exit>,
}

impl Translator<'_> {
    /// Pushes a value, and casts it to the type that the stack has for it.
    pub(super) fn push(&mut self, value: Value) {
        let value = match value.ty {
            Type::BOOL => self.code.resize(&value, Type::I32),
            ty if ty.lanes() > 1 => self.code.cast("bitcast", &value, Type::V128),
            _ => value,
        };
        self.stack.push(value);
    }

    pub(super) fn pop(&mut self) -> Value {
        self.stack.pop().unwrap_or_else(|| unreachable!("the module was validated"))
    }

    pub(super) fn pop_many(&mut self, count: usize) -> Vec<Value> {
        self.stack.split_off(self.stack.len() - count)
    }

    pub(super) fn pop_array<const N: usize>(&mut self) -> [Value; N] {
        let mut values = std::array::from_fn(|_| self.pop());
        values.reverse();
        values
    }

    /// Pops values, and casts vectors to the shape of `ty`.
    pub(super) fn pop_as<const N: usize>(&mut self, ty: Type) -> [Value; N] {
        self.pop_array().map(|value| self.code.cast("bitcast", &value, ty))
    }

    pub(super) fn pop_condition(&mut self) -> (Value, Likelihood) {
        let value = self.pop();
        let likelihood = if self.rarely_true.as_ref() == Some(&value) {
            Likelihood::Unlikely
        } else {
            Likelihood::Unknown
        };
        (self.code.compare("ne", &value, &Type::I32.zero()), likelihood)
    }

    /// The block that gets an exception from the current instruction.
    pub(super) fn handler(&self) -> Label {
        self.frames.last().map_or(self.unwind, |frame| frame.handler)
    }

    /// Copies the top of the stack to the target's variables. That is harmless if the branch is
    /// then not taken, because they are read only at the start of their block.
    pub(super) fn set_operands(&mut self, target: &Target) {
        for (operand, value) in target.operands.iter().rev().zip(self.stack.iter().rev()) {
            self.code.set(*operand, value);
        }
    }

    /// Prepares a branch to the construct at this depth, and returns its block.
    pub(super) fn pass_operands(&mut self, depth: usize) -> Label {
        let frame = &self.frames[self.frames.len() - 1 - depth];
        let target = frame.header.as_ref().unwrap_or(&frame.end).clone();
        self.set_operands(&target);
        target.label
    }
}
