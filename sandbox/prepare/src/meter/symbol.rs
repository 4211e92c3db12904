//! Evaluates a loop body symbolically, in terms of the locals' values at the start of an iteration.
//!
//! Only the top of the operand stack is modelled. Deeper operands and the results of unlisted
//! instructions are unknown, so omitting an instruction costs precision but never soundness.

use wasmparser::Operator;

/// The maximum number of modelled operands.
const DEPTH_MAX: usize = 32;

/// A symbolic value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Symbol {
    Unknown,
    Const(i64),
    /// A local's value at the start of the iteration, plus a constant.
    Linear {
        local: u32,
        offset: i64,
        is_i64: bool,
    },
    /// A value that depends only on at most two locals' values at the start of the iteration.
    Pure(PureExpr),
}

/// The inputs of a pure expression, and which results it is certain to produce.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct PureExpr {
    pub(super) locals: [Option<u32>; 2],
    /// Whether the result is zero at least once as either local takes every value while the other
    /// stays constant.
    pub(super) reaches_zero: bool,
    /// Like `reaches_zero`, for a non-zero result.
    pub(super) reaches_nonzero: bool,
}

impl Symbol {
    /// The value as a pure expression of locals; `None` if it may depend on anything else.
    pub(super) fn expr(self) -> Option<PureExpr> {
        match self {
            Self::Unknown => None,
            Self::Const(_) => Some(PureExpr::default()),
            Self::Linear { local, .. } => Some(PureExpr {
                locals: [Some(local), None],
                reaches_zero: true,
                reaches_nonzero: true,
            }),
            Self::Pure(expr) => Some(expr),
        }
    }
}

/// The modelled top of the operand stack.
#[derive(Debug, Default)]
pub(super) struct Stack(Vec<Symbol>);

impl Stack {
    pub(super) fn pop(&mut self) -> Symbol {
        self.0.pop().unwrap_or(Symbol::Unknown)
    }

    pub(super) fn push(&mut self, symbol: Symbol) {
        if self.0.len() >= DEPTH_MAX {
            self.0.clear();
        }
        self.0.push(symbol);
    }

    pub(super) fn clear(&mut self) {
        self.0.clear();
    }

    /// Applies an instruction that does not involve locals or branches.
    pub(super) fn apply(&mut self, operator: &Operator<'_>) {
        use Operator as O;
        match *operator {
            O::I32Const { value } => self.push(Symbol::Const(value.into())),
            O::I64Const { value } => self.push(Symbol::Const(value)),
            O::I32Add => self.sum(false, false),
            O::I64Add => self.sum(true, false),
            O::I32Sub => self.sum(false, true),
            O::I64Sub => self.sum(true, true),
            O::I32Eqz | O::I64Eqz => self.eqz(),
            O::I32Eq | O::I64Eq | O::I32Ne | O::I64Ne => self.binary(true, true),
            O::I32LtS
            | O::I32LtU
            | O::I32GtS
            | O::I32GtU
            | O::I64LtS
            | O::I64LtU
            | O::I64GtS
            | O::I64GtU => self.binary(true, false),
            O::I32LeS
            | O::I32LeU
            | O::I32GeS
            | O::I32GeU
            | O::I64LeS
            | O::I64LeU
            | O::I64GeS
            | O::I64GeU => self.binary(false, true),
            O::I32And
            | O::I32Or
            | O::I32Xor
            | O::I32Mul
            | O::I32Shl
            | O::I32ShrS
            | O::I32ShrU
            | O::I64And
            | O::I64Or
            | O::I64Xor
            | O::I64Mul
            | O::I64Shl
            | O::I64ShrS
            | O::I64ShrU => self.binary(false, false),
            O::I32WrapI64 | O::I64ExtendI32S | O::I64ExtendI32U => {
                self.push(Symbol::Const(0));
                self.binary(false, false);
            }
            O::Drop => drop(self.pop()),
            O::I32Load { .. }
            | O::I64Load { .. }
            | O::F32Load { .. }
            | O::F64Load { .. }
            | O::I32Load8U { .. }
            | O::I32Load8S { .. }
            | O::V128Load { .. } => {
                self.pop();
                self.push(Symbol::Unknown);
            }
            O::I32Store { .. }
            | O::I64Store { .. }
            | O::F32Store { .. }
            | O::F64Store { .. }
            | O::I32Store8 { .. }
            | O::V128Store { .. } => {
                self.pop();
                self.pop();
            }
            O::Nop => {}
            _ => self.clear(),
        }
    }

    fn sum(&mut self, is_i64: bool, is_difference: bool) {
        let (right, left) = (self.pop(), self.pop());
        let signed = |value: i64| if is_difference { value.wrapping_neg() } else { value };
        let linear = match (left, right) {
            (Symbol::Linear { local, offset, .. }, Symbol::Const(value)) => {
                Some((local, offset.wrapping_add(signed(value))))
            }
            (Symbol::Const(value), Symbol::Linear { local, offset, .. }) if !is_difference => {
                Some((local, offset.wrapping_add(value)))
            }
            _ => None,
        };
        self.push(match linear {
            Some((local, sum)) => {
                Symbol::Linear { local, offset: wrap_to_width(sum, is_i64), is_i64 }
            }
            None => combine(left, right, false, false),
        });
    }

    fn eqz(&mut self) {
        let mut expr = self.pop().expr();
        if let Some(PureExpr { reaches_zero, reaches_nonzero, .. }) = &mut expr {
            std::mem::swap(reaches_zero, reaches_nonzero);
        }
        self.push(expr.map_or(Symbol::Unknown, Symbol::Pure));
    }

    /// Applies a pure binary operator. The flags apply only to a comparison of a local with a
    /// constant or with a different local.
    fn binary(&mut self, reaches_zero: bool, reaches_nonzero: bool) {
        let (right, left) = (self.pop(), self.pop());
        let flags_hold = match (left, right) {
            (Symbol::Linear { local: a, .. }, Symbol::Linear { local: b, .. }) => a != b,
            (Symbol::Linear { .. }, Symbol::Const(_))
            | (Symbol::Const(_), Symbol::Linear { .. }) => true,
            _ => false,
        };
        self.push(combine(left, right, flags_hold && reaches_zero, flags_hold && reaches_nonzero));
    }
}

fn wrap_to_width(value: i64, is_i64: bool) -> i64 {
    // Sign-extends the low 32 bits.
    if is_i64 { value } else { (value << 32) >> 32 }
}

fn combine(left: Symbol, right: Symbol, reaches_zero: bool, reaches_nonzero: bool) -> Symbol {
    let (Some(left), Some(right)) = (left.expr(), right.expr()) else {
        return Symbol::Unknown;
    };
    let mut locals = left.locals;
    for local in right.locals.into_iter().flatten() {
        if locals.contains(&Some(local)) {
            continue;
        }
        match locals.iter_mut().find(|slot| slot.is_none()) {
            Some(slot) => *slot = Some(local),
            None => return Symbol::Unknown,
        }
    }
    Symbol::Pure(PureExpr { locals, reaches_zero, reaches_nonzero })
}
