//! 128-bit arithmetic as fixed sequences of 64-bit instructions.
//!
//! The compiler emits these *expansions*, which run on every engine. A host that supports the
//! wide-arithmetic proposal replaces each by one instruction, after metering. So all hosts get the
//! same results and the same work count.

use wasm_encoder::Instruction;
use wasmparser::Operator;

use self::Token::{Add, And, Const, Extend, Less, Mul, Operand, Shr, Sub};

const OPERANDS_MAX: usize = 4;

/// An instruction on `i64` values.
#[derive(Debug, Clone, Copy)]
enum Token {
    /// Reads the local that holds the operand with this position.
    Operand(usize),
    Const(i64),
    Add,
    Sub,
    Mul,
    And,
    Shr,
    Less,
    Extend,
}

/// Code that reads its operands from locals, and pushes the low and the high half of its result.
#[derive(Debug)]
pub struct Expansion {
    /// The equivalent instruction.
    pub instruction: Instruction<'static>,
    code: &'static [&'static [Token]],
}

const LOW: &[Token] = &[Const(0xffff_ffff), And];
const HIGH: &[Token] = &[Const(32), Shr];
const A: &[Token] = &[Operand(0)];
const B: &[Token] = &[Operand(1)];

/// The product of two unsigned 64-bit numbers, by long multiplication of their halves.
#[rustfmt::skip]
pub const MULTIPLY: Expansion = Expansion {
    instruction: Instruction::I64MulWideU,
    code: &[
        A, B, &[Mul],
        A, HIGH, B, HIGH, &[Mul],
        // The next two lines split one sum, which engines compute only once.
        A, HIGH, B, LOW, &[Mul], A, LOW, B, LOW, &[Mul], HIGH, &[Add], HIGH, &[Add],
        A, HIGH, B, LOW, &[Mul], A, LOW, B, LOW, &[Mul], HIGH, &[Add], LOW,
        A, LOW, B, HIGH, &[Mul, Add], HIGH, &[Add],
    ],
};

/// The sum of two 128-bit numbers, each given with its low half first.
pub const ADD: Expansion = Expansion {
    instruction: Instruction::I64Add128,
    code: &[
        &[Operand(0), Operand(2), Add],
        &[Operand(1), Operand(3), Add],
        &[Operand(0), Operand(2), Add, Operand(0), Less, Extend, Add],
    ],
};

/// The difference of two 128-bit numbers.
pub const SUBTRACT: Expansion = Expansion {
    instruction: Instruction::I64Sub128,
    code: &[
        &[Operand(0), Operand(2), Sub],
        &[Operand(1), Operand(3), Sub],
        &[Operand(0), Operand(2), Less, Extend, Sub],
    ],
};

/// All expansions.
pub const EXPANSIONS: [&Expansion; 3] = [&MULTIPLY, &ADD, &SUBTRACT];

impl Expansion {
    fn tokens(&self) -> impl Iterator<Item = Token> {
        self.code.iter().copied().flatten().copied()
    }

    /// The instructions in text format. `local` names the local of each operand.
    pub fn text(&self, local: impl Fn(usize) -> String) -> impl Iterator<Item = String> {
        self.tokens().map(move |token| match token {
            Operand(position) => format!("local.get {}", local(position)),
            Const(value) => format!("i64.const {value}"),
            Add => "i64.add".into(),
            Sub => "i64.sub".into(),
            Mul => "i64.mul".into(),
            And => "i64.and".into(),
            Shr => "i64.shr_u".into(),
            Less => "i64.lt_u".into(),
            Extend => "i64.extend_i32_u".into(),
        })
    }

    /// If `code` starts with this expansion, returns its length and the locals of its operands.
    #[must_use]
    pub fn recognise(&self, code: &[Operator<'_>]) -> Option<(usize, Vec<u32>)> {
        let (mut locals, mut rest) = ([None; OPERANDS_MAX], code.iter());
        for token in self.tokens() {
            match (token, rest.next()?) {
                (Operand(position), &Operator::LocalGet { local_index })
                    if *locals[position].get_or_insert(local_index) == local_index => {}
                (Const(expected), &Operator::I64Const { value }) if value == expected => {}
                (Add, Operator::I64Add)
                | (Sub, Operator::I64Sub)
                | (Mul, Operator::I64Mul)
                | (And, Operator::I64And)
                | (Shr, Operator::I64ShrU)
                | (Less, Operator::I64LtU)
                | (Extend, Operator::I64ExtendI32U) => {}
                _ => return None,
            }
        }
        Some((code.len() - rest.len(), locals.into_iter().flatten().collect()))
    }
}
