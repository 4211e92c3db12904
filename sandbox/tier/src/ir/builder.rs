//! Writes the instructions of one function.
//!
//! No method adds a flag such as `nsw` or `inbounds`, or a fast-math flag. The callers must rule
//! out what remains undefined: long shifts, division by zero or with overflow, and conversions of
//! floats that are out of range.

use std::fmt::{self, Arguments, Display, Formatter, Write as _};

use super::value::{Type, Value, list};
use crate::context::{self, Context, VALUE_BYTES};

/// The definitions that the instructions refer to. Stack probes make an overflow hit the guard
/// page, and without tail calls an endless recursion does overflow.
pub(crate) const METADATA: &str = r#"
attributes #0 = { nounwind "probe-stack"="inline-asm" "disable-tail-calls"="true" "no-builtins" }
!0 = !{!"branch_weights", i32 1, i32 100000}
!1 = !{!"branch_weights", i32 100000, i32 1}
!2 = !{!"guest"}
!3 = !{!"context", !2}
!4 = !{!"memory", !2}
!5 = !{!3, !3, i64 0}
!6 = !{!4, !4, i64 0}
"#;

/// How often a condition holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Likelihood {
    Unknown,
    Unlikely,
    Likely,
}

impl Display for Likelihood {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Unknown => "",
            Self::Unlikely => ", !prof !0",
            Self::Likely => ", !prof !1",
        })
    }
}

/// What an access touches. LLVM is told that the two never overlap.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Region {
    Context,
    Memory,
}

impl Display for Region {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Context => ", !tbaa !5",
            Self::Memory => ", !tbaa !6",
        })
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Label(u32);

impl Display for Label {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, "label %b{}", self.0)
    }
}

/// A stack slot, which LLVM turns into registers.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Variable {
    number: u32,
    ty: Type,
}

#[derive(Debug, Default)]
pub(crate) struct Builder {
    variables: String,
    body: String,
    names: u32,
}

impl Builder {
    /// The function's definition. `head` is the part between `define` and the attributes.
    pub(crate) fn finish(self, head: Arguments<'_>) -> String {
        format!("define {head} #0 {{\n{}{}}}\n", self.variables, self.body)
    }

    fn next_name(&mut self) -> u32 {
        self.names += 1;
        self.names
    }

    /// Writes an instruction without a result.
    pub(crate) fn write(&mut self, instruction: Arguments<'_>) {
        _ = writeln!(self.body, "{instruction}");
    }

    /// Writes an instruction, and returns its result.
    pub(crate) fn compute(&mut self, ty: Type, instruction: Arguments<'_>) -> Value {
        let name = format!("%v{}", self.next_name());
        self.write(format_args!("{name} = {instruction}"));
        Value { ty, name }
    }

    pub(crate) fn binary(&mut self, operation: &str, a: &Value, b: &Value) -> Value {
        self.compute(a.ty, format_args!("{operation} {a}, {}", b.name))
    }

    pub(crate) fn compare(&mut self, predicate: &str, a: &Value, b: &Value) -> Value {
        let kind = if a.ty.is_float() { "fcmp" } else { "icmp" };
        self.compute(a.ty.as_int(1), format_args!("{kind} {predicate} {a}, {}", b.name))
    }

    /// Does nothing if the value has that type already.
    pub(crate) fn cast(&mut self, operation: &str, value: &Value, to: Type) -> Value {
        if value.ty == to {
            return value.clone();
        }
        self.compute(to, format_args!("{operation} {value} to {to}"))
    }

    /// Truncates an integer, or extends it with zeros.
    pub(crate) fn resize(&mut self, value: &Value, to: Type) -> Value {
        self.cast(if to.bits() < value.ty.bits() { "trunc" } else { "zext" }, value, to)
    }

    pub(crate) fn select(
        &mut self,
        condition: &Value,
        [a, b]: [&Value; 2],
        likelihood: Likelihood,
    ) -> Value {
        self.compute(a.ty, format_args!("select {condition}, {a}, {b}{likelihood}"))
    }

    /// LLVM declares an intrinsic by itself.
    pub(crate) fn intrinsic(&mut self, name: &str, ty: Type, arguments: &[&Value]) -> Value {
        self.compute(ty, format_args!("call {ty} @llvm.{name}({})", list(arguments)))
    }

    /// Picks lanes of `a`, followed by those of `b`. At least two must be picked.
    pub(crate) fn shuffle(&mut self, [a, b]: [&Value; 2], lanes: &[u32]) -> Value {
        let count = manyhands_wasm::info::to_u32(lanes.len());
        let lanes = list(lanes.iter().map(|lane| Type::I32.constant(lane)));
        let ty = a.ty.with_lanes(count);
        self.compute(ty, format_args!("shufflevector {a}, {b}, <{count} x i32> <{lanes}>"))
    }

    pub(crate) fn extract_lane(&mut self, vector: &Value, lane: u32) -> Value {
        self.compute(vector.ty.lane(), format_args!("extractelement {vector}, i32 {lane}"))
    }

    pub(crate) fn replace_lane(&mut self, vector: &Value, lane: u32, value: &Value) -> Value {
        self.compute(vector.ty, format_args!("insertelement {vector}, {value}, i32 {lane}"))
    }

    /// Returns a scalar as it is.
    pub(crate) fn splat(&mut self, value: &Value, lanes: u32) -> Value {
        if lanes == 1 {
            return value.clone();
        }
        let first = self.replace_lane(&value.ty.with_lanes(lanes).zero(), 0, value);
        self.shuffle([&first, &first], &vec![0; lanes as usize])
    }

    pub(crate) fn offset(&mut self, pointer: &Value, bytes: &Value) -> Value {
        self.compute(Type::Pointer, format_args!("getelementptr i8, {pointer}, {bytes}"))
    }

    pub(crate) fn variable(&mut self, ty: Type) -> Variable {
        let number = self.next_name();
        _ = writeln!(self.variables, "%s{number} = alloca {ty}");
        Variable { number, ty }
    }

    pub(crate) fn get(&mut self, Variable { number, ty }: Variable) -> Value {
        self.compute(ty, format_args!("load {ty}, ptr %s{number}"))
    }

    pub(crate) fn set(&mut self, variable: Variable, value: &Value) {
        self.write(format_args!("store {value}, ptr %s{}", variable.number));
    }

    /// Reads the field of the context at this offset.
    pub(crate) fn get_field(&mut self, ty: Type, offset: usize) -> Value {
        self.compute(ty, format_args!("load {ty}, {}{}", field(offset), Region::Context))
    }

    /// Reads one of the context's values.
    pub(crate) fn get_shared(&mut self, ty: Type, position: usize) -> Value {
        self.get_field(ty, value_offset(position))
    }

    pub(crate) fn set_shared(&mut self, position: usize, value: &Value) {
        let pointer = field(value_offset(position));
        self.write(format_args!("store {value}, {pointer}{}", Region::Context));
    }

    pub(crate) fn label(&mut self) -> Label {
        Label(self.next_name())
    }

    /// Starts a block. The previous one must have ended with a branch.
    pub(crate) fn start(&mut self, label: Label) {
        self.write(format_args!("b{}:", label.0));
    }

    pub(crate) fn jump(&mut self, target: Label) {
        self.write(format_args!("br {target}"));
    }

    /// Jumps if `condition` holds, and otherwise continues in a new block.
    pub(crate) fn jump_if(&mut self, condition: &Value, target: Label, likelihood: Likelihood) {
        let next = self.label();
        self.write(format_args!("br {condition}, {target}, {next}{likelihood}"));
        self.start(next);
    }

    /// Ends the block with an illegal instruction. The cause does not matter, because only wasmtime
    /// reports traps.
    pub(crate) fn trap(&mut self) {
        self.write(format_args!("call void @llvm.trap()\nunreachable"));
    }

    pub(crate) fn trap_if(&mut self, condition: &Value) {
        let (trap, next) = (self.label(), self.label());
        self.write(format_args!("br {condition}, {trap}, {next}"));
        self.start(trap);
        self.trap();
        self.start(next);
    }
}

const fn value_offset(position: usize) -> usize {
    std::mem::offset_of!(Context, values) + position * VALUE_BYTES
}

fn field(offset: usize) -> String {
    format!("ptr getelementptr (i8, ptr @{}, i64 {offset})", context::SYMBOL)
}
