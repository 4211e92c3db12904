//! Collects the `try` blocks of a function and resolves their `delegate` targets.

use wasmparser::{BinaryReaderError, FunctionBody, Operator};

/// The index of a `try` within its function, in code order.
pub(super) type TryIndex = usize;

/// One `catch` or `catch_all`.
#[derive(Debug, Clone, Copy)]
pub(super) struct Clause {
    /// `None` for a `catch_all`.
    pub(super) tag: Option<u32>,
    /// Whether a `rethrow` targets this clause, which must then save the exception.
    pub(super) is_rethrown: bool,
}

/// One `try`.
#[derive(Debug, Default)]
pub(super) struct Try {
    pub(super) clauses: Vec<Clause>,
    /// Whether the `try` ends with `delegate`.
    pub(super) delegates: bool,
    /// Whether a `delegate` forwards exceptions to this `try`.
    pub(super) is_target: bool,
    /// The `try` whose clauses receive exceptions thrown in this body; `None` for the caller.
    pub(super) handler: Option<TryIndex>,
}

/// The `try` blocks of one function.
#[derive(Debug, Default)]
pub(super) struct Plan {
    pub(super) tries: Vec<Try>,
    /// Whether a `delegate` forwards exceptions to the caller.
    pub(super) has_caller_target: bool,
}

/// An entry of the control stack.
#[derive(Debug, Clone, Copy)]
struct Frame {
    kind: Kind,
    /// The innermost `try` body that contains this frame, which may be the frame itself.
    body: Option<TryIndex>,
}

#[derive(Debug, Clone, Copy)]
enum Kind {
    Block,
    Body(TryIndex),
    Clause(TryIndex),
}

/// Analyses a function. Returns `None` if it has no `try`.
pub(super) fn read(body: &FunctionBody<'_>) -> Result<Option<Plan>, BinaryReaderError> {
    let mut operators = body.get_operators_reader()?;
    let mut reader =
        Reader { plan: Plan::default(), frames: vec![Frame { kind: Kind::Block, body: None }] };
    while !operators.eof() {
        reader.read(&operators.read()?);
    }
    let mut plan = reader.plan;
    if plan.tries.is_empty() {
        return Ok(None);
    }
    plan.find_targets();
    Ok(Some(plan))
}

struct Reader {
    plan: Plan,
    frames: Vec<Frame>,
}

impl Reader {
    fn read(&mut self, operator: &Operator<'_>) {
        match operator {
            Operator::Block { .. }
            | Operator::Loop { .. }
            | Operator::If { .. }
            | Operator::TryTable { .. } => self.enter(Kind::Block),
            Operator::Try { .. } => {
                let handler = self.enclosing_body(0);
                self.enter(Kind::Body(self.plan.tries.len()));
                self.plan.tries.push(Try { handler, ..Try::default() });
            }
            Operator::Catch { tag_index } => self.clause(Some(*tag_index)),
            Operator::CatchAll => self.clause(None),
            Operator::Rethrow { relative_depth } => {
                if let Some(Kind::Clause(index)) = self.frame_at(*relative_depth).map(|f| f.kind) {
                    // The enclosing clause is the most recently read clause of its `try`.
                    let clause = self.plan.tries[index].clauses.last_mut();
                    clause.into_iter().for_each(|clause| clause.is_rethrown = true);
                }
            }
            Operator::Delegate { relative_depth } => {
                if let Some(Frame { kind: Kind::Body(index), .. }) = self.frames.pop() {
                    let handler = self.enclosing_body(*relative_depth);
                    let delegating = &mut self.plan.tries[index];
                    (delegating.delegates, delegating.handler) = (true, handler);
                }
            }
            Operator::End => drop(self.frames.pop()),
            _ => {}
        }
    }

    fn enter(&mut self, kind: Kind) {
        let body = match kind {
            Kind::Body(index) => Some(index),
            Kind::Block | Kind::Clause(_) => self.enclosing_body(0),
        };
        self.frames.push(Frame { kind, body });
    }

    fn clause(&mut self, tag: Option<u32>) {
        let Some(frame) = self.frames.pop() else { return };
        if let Kind::Body(index) | Kind::Clause(index) = frame.kind {
            self.plan.tries[index].clauses.push(Clause { tag, is_rethrown: false });
            self.enter(Kind::Clause(index));
        }
    }

    fn frame_at(&self, depth: u32) -> Option<&Frame> {
        self.frames.iter().rev().nth(depth as usize)
    }

    /// The innermost `try` body that contains the label at `depth`.
    fn enclosing_body(&self, depth: u32) -> Option<TryIndex> {
        self.frame_at(depth).and_then(|frame| frame.body)
    }
}

impl Plan {
    /// Resolves each `handler`, which initially names the enclosing or delegated-to `try`. A `try`
    /// without clauses uses that block's handler, which has a lower index and is already resolved.
    fn find_targets(&mut self) {
        for index in 0..self.tries.len() {
            let Try { clauses, delegates, handler, .. } = &self.tries[index];
            let outer = handler.and_then(|outer| self.tries[outer].handler);
            let handler = if clauses.is_empty() { outer } else { Some(index) };
            let delegates = *delegates;
            self.tries[index].handler = handler;
            match handler {
                Some(target) if delegates => self.tries[target].is_target = true,
                None if delegates => self.has_caller_target = true,
                _ => {}
            }
        }
    }
}
