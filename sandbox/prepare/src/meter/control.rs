//! Tracks block nesting, reachability and loop spines while a function is read.

use wasmparser::{BlockType, Catch, FuncType, Operator};

/// An open block, loop or `if`.
#[derive(Debug)]
struct Frame {
    kind: Kind,
    /// Whether a branch to this frame passes operands.
    has_operands: bool,
    /// Whether the start of this frame is reachable.
    is_reachable: bool,
}

/// How control flows through a frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    Loop,
    /// No branch read so far skips any part of the frame.
    Straight,
    /// A branch or condition may skip the rest of the frame.
    Skippable,
}

/// The frames that enclose the next instruction, outermost first.
///
/// The *spine* of a loop is the code that no iteration can skip. Within an innermost loop, control
/// only moves forward, so the spine is everything outside the arms of an `if`, and not between a
/// branch to a block and that block's end.
#[derive(Debug)]
pub(super) struct ControlStack<'a> {
    types: &'a [FuncType],
    frames: Vec<Frame>,
    /// The position of the innermost enclosing loop; `None` once a loop has ended inside it.
    innermost: Option<usize>,
    /// The number of skippable frames inside `innermost`.
    skippable: usize,
    is_reachable: bool,
}

impl<'a> ControlStack<'a> {
    /// The state at the start of a function.
    pub(super) fn new(types: &'a [FuncType], has_results: bool) -> Self {
        let function =
            Frame { kind: Kind::Straight, has_operands: has_results, is_reachable: true };
        Self { types, frames: vec![function], innermost: None, skippable: 0, is_reachable: true }
    }

    /// Whether the next instruction is reachable, judging by the control flow instructions alone.
    pub(super) fn is_reachable(&self) -> bool {
        self.is_reachable
    }

    /// Whether the next instruction is on the spine of the innermost loop.
    pub(super) fn is_on_spine(&self) -> bool {
        self.skippable == 0
    }

    /// Position of the innermost frame.
    pub(super) fn top(&self) -> usize {
        self.frames.len().saturating_sub(1)
    }

    /// Position of the frame that a branch to `depth` targets.
    pub(super) fn target(&self, depth: u32) -> usize {
        self.top().saturating_sub(depth as usize)
    }

    /// Whether a branch to the frame at `position` passes operands.
    pub(super) fn has_operands(&self, position: usize) -> bool {
        self.frames.get(position).is_some_and(|frame| frame.has_operands)
    }

    /// Updates the state for `operator`.
    pub(super) fn advance(&mut self, operator: &Operator<'_>) {
        match operator {
            Operator::Block { blockty } => self.enter(self.arity(*blockty).1, Kind::Straight),
            Operator::Loop { blockty } => self.enter(self.arity(*blockty).0, Kind::Loop),
            Operator::If { blockty } => self.enter(self.arity(*blockty).1, Kind::Skippable),
            Operator::TryTable { try_table } => {
                for catch in &try_table.catches {
                    let (Catch::One { label, .. }
                    | Catch::OneRef { label, .. }
                    | Catch::All { label }
                    | Catch::AllRef { label }) = *catch;
                    self.record_branch(label);
                }
                self.enter(self.arity(try_table.ty).1, Kind::Straight);
            }
            Operator::Else => {
                self.is_reachable = self.frames.last().is_some_and(|frame| frame.is_reachable);
            }
            Operator::End => self.leave(),
            Operator::BrIf { relative_depth } => self.record_branch(*relative_depth),
            Operator::Br { relative_depth } => {
                self.record_branch(*relative_depth);
                self.is_reachable = false;
            }
            Operator::BrTable { targets } => {
                for depth in targets.targets().flatten().chain([targets.default()]) {
                    self.record_branch(depth);
                }
                self.is_reachable = false;
            }
            Operator::Return
            | Operator::Unreachable
            | Operator::Throw { .. }
            | Operator::ThrowRef => self.is_reachable = false,
            _ => {}
        }
    }

    fn enter(&mut self, arity: usize, kind: Kind) {
        self.frames.push(Frame { kind, has_operands: arity > 0, is_reachable: self.is_reachable });
        match kind {
            Kind::Loop => {
                self.innermost = Some(self.top());
                self.skippable = 0;
            }
            Kind::Straight => {}
            Kind::Skippable => self.skippable += 1,
        }
    }

    fn leave(&mut self) {
        let Some(frame) = self.frames.pop() else { return };
        self.is_reachable = frame.is_reachable;
        match frame.kind {
            // An enclosing loop is not an innermost loop, so its spine is never needed.
            Kind::Loop => {
                self.innermost = None;
                self.skippable = 0;
            }
            Kind::Straight => {}
            Kind::Skippable => self.skippable = self.skippable.saturating_sub(1),
        }
    }

    /// Records a branch, which skips the rest of the target block.
    fn record_branch(&mut self, depth: u32) {
        let target = self.target(depth);
        let is_inside = self.innermost.is_some_and(|innermost| target > innermost);
        let Some(frame) = self.frames.get_mut(target) else { return };
        if self.is_reachable && is_inside && frame.kind == Kind::Straight {
            frame.kind = Kind::Skippable;
            self.skippable += 1;
        }
    }

    /// The numbers of parameters and results.
    fn arity(&self, ty: BlockType) -> (usize, usize) {
        match ty {
            BlockType::Empty => (0, 0),
            BlockType::Type(_) => (0, 1),
            BlockType::FuncType(index) => self
                .types
                .get(index as usize)
                .map_or((1, 1), |ty| (ty.params().len(), ty.results().len())),
        }
    }
}
