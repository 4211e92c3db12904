//! The dataflow graph of a function's floats and vectors: the source and the uses of each value.
//! A *fix-up* is inserted code that canonicalises a value's NaNs.

use wasmparser::V128;

use super::taint::{Lane, Taint};

/// The index of a value in the graph.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Node(pub(super) u32);

/// The shared node for all values that need no tracking: integers, and floats whose bits are equal
/// on every machine.
pub(super) const CLEAN: Node = Node(0);

/// A change of the lanes' signs, with one bit per lane: `signs & keep ^ flip`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct SignMap {
    pub(super) keep: u8,
    pub(super) flip: u8,
}

/// A bitwise operation on two non-constant vectors.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum BitOp {
    And,
    AndNot,
    OrXor,
}

/// The operation that produces a value.
#[derive(Debug, Clone, Copy)]
pub(super) enum Source {
    /// An operation whose result has a fixed taint, because it forwards no operand bits.
    Fixed(Taint),
    /// A constant vector.
    Constant(V128),
    /// A read of a local.
    Copy(Node),
    /// One of several values, depending on the path to this label.
    Phi { label: u32 },
    /// In each lane, either `a` or `b`. With `compared`, the choice compares lanes of that shape.
    Either { a: Node, b: Node, compared: Option<Lane> },
    /// Changes the signs of lanes, or zeroes lanes. A map is `None` if the operation changes other
    /// bits of lanes of that width.
    Signs { x: Node, f32: Option<SignMap>, f64: Option<SignMap> },
    /// `a` where the bits of `mask` are set, else `b`.
    Blend { a: Node, b: Node, mask: Node },
    /// A bitwise combination.
    Bits { x: Node, y: Node, op: BitOp },
    /// A bitwise inversion.
    Not(Node),
    /// One lane of a vector.
    Extract { x: Node, lane: Lane, index: u8 },
    /// A vector with one lane replaced.
    Replace { x: Node, scalar: Node, lane: Lane, index: u8 },
    /// A vector of equal lanes.
    Splat { scalar: Node, lane: Lane },
    /// Bytes selected from the 32 bytes of two vectors.
    Shuffle { a: Node, b: Node, picks: [u8; 16] },
}

impl Source {
    /// The operands whose bits may be forwarded. A phi's inputs are in [`Graph::edges`] instead.
    pub(super) fn inputs(&self) -> [Option<Node>; 3] {
        match *self {
            Self::Fixed(_) | Self::Constant(_) | Self::Phi { .. } => [None; 3],
            Self::Copy(x) | Self::Signs { x, .. } | Self::Not(x) | Self::Extract { x, .. } => {
                [Some(x), None, None]
            }
            Self::Splat { scalar, .. } => [Some(scalar), None, None],
            Self::Either { a, b, .. } | Self::Shuffle { a, b, .. } => [Some(a), Some(b), None],
            Self::Bits { x, y, .. } => [Some(x), Some(y), None],
            Self::Replace { x, scalar, .. } => [Some(x), Some(scalar), None],
            Self::Blend { a, b, mask } => [Some(a), Some(b), Some(mask)],
        }
    }
}

/// How much of a value its users observe.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Need {
    /// Nothing, or only a scalar's numeric value and whether it is a NaN.
    Nothing,
    /// Which lanes are NaN, and the bits of the other lanes.
    Numbers(Lane),
    /// Every bit.
    Bits,
}

impl Need {
    /// The least need that covers both.
    pub(super) fn join(self, other: Self) -> Self {
        match (self, other) {
            (a, b) if a == b => a,
            (Self::Nothing, need) | (need, Self::Nothing) => need,
            _ => Self::Bits,
        }
    }
}

/// A node of the graph.
#[derive(Debug, Clone, Copy)]
pub(super) struct Value {
    pub(super) source: Source,
    /// The module offset just after the producing instruction; unused for a phi.
    pub(super) end_offset: usize,
}

/// All values of a function.
#[derive(Debug)]
pub(super) struct Graph {
    pub(super) values: Vec<Value>,
    /// Pairs of an input and the phi that it flows into.
    pub(super) edges: Vec<(Node, Node)>,
    /// The uses that observe a value without forwarding it.
    pub(super) uses: Vec<(Node, Need)>,
    /// The number of fix-ups that the function already contains.
    pub(super) existing_fixups: u32,
}

impl Graph {
    pub(super) fn new() -> Self {
        let clean = Value { source: Source::Fixed(Taint::Clean), end_offset: 0 };
        Self { values: vec![clean], edges: Vec::new(), uses: Vec::new(), existing_fixups: 0 }
    }

    pub(super) fn add(&mut self, value: Value) -> Node {
        // Cannot overflow: a body has at most 7,654,321 bytes, and the number of phis is bounded.
        let node = Node(u32::try_from(self.values.len()).unwrap_or(u32::MAX));
        self.values.push(value);
        node
    }

    /// Merges `value` into the `current` value at `label`, creating a phi if necessary.
    pub(super) fn merge(&mut self, label: u32, current: Node, value: Node) -> Node {
        if current == value {
            return current;
        }
        if matches!(self.source(current), Source::Phi { label: owner } if owner == label) {
            self.edges.push((value, current));
            return current;
        }
        self.phi(label, &[current, value])
    }

    pub(super) fn phi(&mut self, label: u32, inputs: &[Node]) -> Node {
        let phi = self.add(Value { source: Source::Phi { label }, end_offset: 0 });
        self.edges.extend(inputs.iter().map(|input| (*input, phi)));
        phi
    }

    /// Records a use of `node`, unless the use cannot observe NaN bits.
    pub(super) fn observe(&mut self, node: Node, need: Need) {
        let is_scalar = matches!(need, Need::Numbers(Lane::F32 | Lane::F64));
        if node != CLEAN && need != Need::Nothing && !is_scalar {
            self.uses.push((node, need));
        }
    }

    pub(super) fn end_offset(&self, node: Node) -> usize {
        self.values[node.0 as usize].end_offset
    }

    pub(super) fn source(&self, node: Node) -> Source {
        self.values[node.0 as usize].source
    }
}
