//! The suspend pass's intermediate representation: a function with symbolic labels, in which every
//! resume point is the end of a block.
//!
//! A *hoisted* block has its start moved to the top of its [`Region`], so that one `br_table` can
//! reach its end. A *poll* is a fuel check at a function entry or loop header.

use std::collections::BTreeSet;
use std::ops::Range;

use manyhands_wasm::info::to_u32;
use wasm_encoder::{BlockType, Catch, InstructionSink, ValType};

/// An index into [`Body::labels`].
pub(super) type Label = u32;

/// The label of the function itself.
pub(super) const FUNCTION_LABEL: Label = 0;

/// The index of the [`Region`] that covers the entire function.
pub(super) const FUNCTION_REGION: usize = 0;

#[derive(Debug, Clone)]
pub(super) enum Node {
    /// Bytes of [`Body::code`] that use no label and no local of the program.
    Code(Range<usize>, Flow),
    Get(u32),
    Set(u32),
    Tee(u32),
    /// Opens a construct. Hoisted blocks have no such node: their [`Region`] opens them.
    Begin(Label),
    Else(Label),
    End(Label),
    Br(Label),
    BrIf(Label),
    /// The default label comes last.
    BrTable(Vec<Label>),
    /// The last node before a region's construct. It also runs during rewinding.
    BeforeRegion(usize),
    /// The start of a region's body, with an empty operand stack.
    Enter(usize),
    /// A call that may suspend, with an empty operand stack.
    Call(Box<Call>),
}

/// How execution leaves a [`Node::Code`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Flow {
    /// Pushes a constant, so it can be reordered.
    Constant,
    Continues,
    /// Continues or throws.
    Calls,
    Throws,
    Stops,
}

#[derive(Debug, Clone)]
pub(super) struct Call {
    /// The index of its [`Site`].
    pub(super) site: usize,
    /// Locals and constants.
    pub(super) operands: Vec<Node>,
    /// The instruction, in [`Body::code`].
    pub(super) code: Range<usize>,
    /// The local with the table index of an indirect call, which rewinding needs again.
    pub(super) callee: Option<u32>,
    /// A block type with the call's results.
    pub(super) results: BlockType,
}

#[derive(Debug, Clone)]
pub(super) enum Construct {
    Block,
    Loop,
    If,
    /// The labels of the handlers are [`Label`]s.
    Try(Vec<Catch>),
}

/// A point that rewinding jumps to: a call, a nested region, or the function's entry poll.
#[derive(Debug, Clone, Copy)]
pub(super) struct Site {
    /// The hoisted block that ends directly before the site.
    pub(super) resume: Label,
    /// The region that begins here.
    pub(super) region: Option<usize>,
}

/// The function, or a loop or `try_table` that contains a site. A branch cannot enter a region, so
/// each region has its own `br_table` for rewinding.
#[derive(Debug, Clone, Default)]
pub(super) struct Region {
    /// The enclosing region. The function's region is its own parent.
    pub(super) parent: usize,
    /// The site in the parent, or the function's entry poll.
    pub(super) site: Option<usize>,
    /// The sites directly inside.
    pub(super) sites: Vec<usize>,
    /// The blocks that open at the region's start, ordered by their ends.
    pub(super) hoisted: Vec<Label>,
    /// The locals that this region or a nested region assigns.
    pub(super) assigned: BTreeSet<u32>,
    /// The total work of the region's instructions, if it starts with a poll.
    pub(super) work: Option<u64>,
    /// Whether code other than the region's poll may change the fuel.
    pub(super) shares_fuel: bool,
}

#[derive(Debug, Default)]
pub(super) struct Body {
    /// The types of parameters and locals, including added ones.
    pub(super) locals: Vec<ValType>,
    pub(super) params: usize,
    pub(super) results: Vec<ValType>,
    /// An added `i32` local, which is never live at a site.
    pub(super) scratch: u32,
    /// An added `i64` local, in which tight loops keep the fuel.
    pub(super) fuel_local: u32,
    pub(super) nodes: Vec<Node>,
    pub(super) code: Vec<u8>,
    pub(super) labels: Vec<(Construct, BlockType)>,
    /// Parents come before their children. Empty if the function never suspends.
    pub(super) regions: Vec<Region>,
    pub(super) sites: Vec<Site>,
}

impl Body {
    pub(super) fn label(&mut self, construct: Construct, ty: BlockType) -> Label {
        self.labels.push((construct, ty));
        to_u32(self.labels.len() - 1)
    }

    /// Opens a construct that contains no site.
    pub(super) fn open(&mut self, construct: Construct, ty: BlockType) -> Label {
        let label = self.label(construct, ty);
        self.nodes.push(Node::Begin(label));
        label
    }

    /// Appends instructions that use no label and no local of the program.
    pub(super) fn insert(&mut self, write: impl FnOnce(&mut InstructionSink<'_>)) {
        let start = self.code.len();
        write(&mut InstructionSink::new(&mut self.code));
        self.nodes.push(Node::Code(start..self.code.len(), Flow::Continues));
    }
}

/// The label that a handler branches to.
pub(super) fn handler_label(catch: &mut Catch) -> &mut u32 {
    match catch {
        Catch::One { label, .. }
        | Catch::OneRef { label, .. }
        | Catch::All { label }
        | Catch::AllRef { label } => label,
    }
}
