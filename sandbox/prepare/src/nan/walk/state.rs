//! The simulated operand stack, locals and control stack from which the NaN dataflow graph is
//! built. A value is *clean* if its bits are equal on every machine.

use manyhands_wasm::info::ModuleInfo;
use wasmparser::ValType;

use crate::nan::graph::{CLEAN, Graph, Node, Source, Value};
use crate::nan::locals::Locals;
use crate::nan::taint::{Lane, Taint};

/// An entry of the control stack.
#[derive(Debug, Default)]
pub(super) struct Frame {
    pub(super) kind: Kind,
    /// Identifies the phis that belong to this frame's label.
    pub(super) label: u32,
    /// The height of the operand stack below the frame's parameters.
    pub(super) height: usize,
    pub(super) params: usize,
    pub(super) results: usize,
    /// The operands and then the tracked locals at the label: a loop's header phis, or the merged
    /// values that have reached a block's end so far.
    pub(super) target: Option<Vec<Node>>,
    /// For an `if`, the operands and tracked locals at the start of its `else` arm.
    pub(super) else_values: Option<Vec<Node>>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Kind {
    #[default]
    Function,
    Block,
    Loop,
    If,
}

/// An open `try_table`.
#[derive(Debug)]
pub(super) struct TryScope {
    /// The position of its frame on the control stack.
    pub(super) frame: usize,
    /// For each tracked local, a phi of all values that it may have when an exception is thrown.
    pub(super) env: Vec<Node>,
}

/// The state at the current instruction.
pub(super) struct Walk<'a> {
    pub(super) info: &'a ModuleInfo<'a>,
    pub(super) locals: &'a Locals,
    pub(super) graph: Graph,
    pub(super) stack: Vec<Node>,
    /// The current value of each tracked local.
    pub(super) env: Vec<Node>,
    pub(super) frames: Vec<Frame>,
    pub(super) try_scopes: Vec<TryScope>,
    /// In unreachable code, the number of blocks opened within that code; otherwise `None`.
    pub(super) dead_depth: Option<u32>,
    pub(super) last_label: u32,
    /// The module offset just after the current instruction.
    pub(super) offset: usize,
}

impl<'a> Walk<'a> {
    /// The state at function entry. Callers pass only clean parameters, and other locals are zero.
    pub(super) fn new(info: &'a ModuleInfo<'a>, locals: &'a Locals, results: usize) -> Self {
        let mut graph = Graph::new();
        let zero = |lane| Value { source: Source::Fixed(Taint::Number(lane)), end_offset: 0 };
        let [f32, f64, v128] = [Lane::F32, Lane::F64, Lane::F32x4].map(|l| graph.add(zero(l)));
        let initial_value = |(ty, is_param)| match ty {
            _ if is_param => CLEAN,
            Some(ValType::F32) => f32,
            Some(ValType::F64) => f64,
            Some(ValType::V128) => v128,
            _ => CLEAN,
        };
        Self {
            info,
            locals,
            graph,
            stack: Vec::new(),
            env: locals.tracked().map(initial_value).collect(),
            frames: vec![Frame { kind: Kind::Function, results, ..Frame::default() }],
            try_scopes: Vec::new(),
            dead_depth: None,
            last_label: 0,
            offset: 0,
        }
    }

    /// Adds a value to the graph and pushes it.
    pub(super) fn push_value(&mut self, source: Source) {
        let node = self.graph.add(Value { source, end_offset: self.offset });
        self.stack.push(node);
    }

    /// Pushes a value that is clean if all its inputs are.
    pub(super) fn push_derived(&mut self, source: Source) {
        if source.inputs().into_iter().flatten().all(|input| input == CLEAN) {
            self.stack.push(CLEAN);
        } else {
            self.push_value(source);
        }
    }

    /// Pops an operand. The module is valid, so the stack is not empty.
    pub(super) fn pop(&mut self) -> Node {
        self.stack.pop().unwrap_or(CLEAN)
    }

    /// Pops `count` operands, and returns them in stack order.
    pub(super) fn pop_many(&mut self, count: usize) -> Vec<Node> {
        self.stack.split_off(self.stack.len().saturating_sub(count))
    }
}
