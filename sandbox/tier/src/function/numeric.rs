//! Translates the operations that scalars and vectors have in common.

use super::mnemonic::Mnemonic;
use super::translator::Translator;
use crate::error::Result;
use crate::ir::{Type, Value};

impl Translator<'_> {
    /// Translates any instruction whose name starts with a numeric type.
    pub(super) fn compute(&mut self, mnemonic: &Mnemonic) -> Result<()> {
        if let Some(offset) = mnemonic.offset {
            return self.access(mnemonic, offset);
        }
        let result = match self.common(mnemonic) {
            Some(result) => result,
            None if mnemonic.ty.lanes() == 1 => self.scalar(mnemonic)?,
            None => self.vector(mnemonic)?,
        };
        self.push(result);
        Ok(())
    }

    fn common(&mut self, mnemonic: &Mnemonic) -> Option<Value> {
        let ty = mnemonic.ty;
        if let Some(source) = mnemonic.source {
            return (source.lanes() == ty.lanes()).then(|| self.convert(mnemonic, source))?;
        }
        Some(match mnemonic.operation.as_str() {
            _ if let Some(instruction) = binary_instruction(mnemonic) => {
                let [a, b] = self.pop_as(ty);
                self.code.binary(instruction, &a, &b)
            }
            _ if let Some(name) = binary_intrinsic(mnemonic) => {
                let [a, b] = self.pop_as(ty);
                self.code.intrinsic(name, ty, &[&a, &b])
            }
            _ if let Some(name) = unary_intrinsic(mnemonic) => {
                let [a] = self.pop_as(ty);
                // These take a flag that would make the result undefined for one operand.
                let flag = Type::BOOL.zero();
                let count = if matches!(name, "abs" | "ctlz" | "cttz") { 2 } else { 1 };
                self.code.intrinsic(name, ty, &[&a, &flag][..count])
            }
            _ if let Some(predicate) = predicate(mnemonic) => {
                let [a, b] = self.pop_as(ty);
                let holds = self.code.compare(predicate, &a, &b);
                let mask = if ty.lanes() == 1 { Type::BOOL } else { ty.as_int(ty.bits()) };
                self.code.cast("sext", &holds, mask)
            }
            "neg" => {
                let [a] = self.pop_as(ty);
                match ty.is_float() {
                    true => self.code.compute(ty, format_args!("fneg {a}")),
                    false => self.code.binary("sub", &ty.zero(), &a),
                }
            }
            "shl" => self.shift("shl", ty),
            "shr" => self.shift(mnemonic.by_sign("ashr", "lshr"), ty),
            _ => return None,
        })
    }

    /// WebAssembly takes the count modulo the size of a lane.
    fn shift(&mut self, instruction: &str, ty: Type) -> Value {
        let count = self.pop();
        let count = self.code.binary("and", &count, &count.ty.constant(ty.bits() - 1));
        let count = self.code.resize(&count, ty.lane());
        let (count, [value]) = (self.code.splat(&count, ty.lanes()), self.pop_as(ty));
        self.code.binary(instruction, &value, &count)
    }

    /// Translates a conversion of all lanes, unless it is one that only scalars have.
    fn convert(&mut self, mnemonic: &Mnemonic, source: Type) -> Option<Value> {
        let is_common = matches!(mnemonic.operation.as_str(), "convert" | "trunc_sat");
        let [value] = is_common.then(|| self.pop_as(source))?;
        Some(mnemonic.convert(&mut self.code, &value, mnemonic.ty))
    }
}

fn binary_instruction(mnemonic: &Mnemonic) -> Option<&'static str> {
    Some(match (mnemonic.operation.as_str(), mnemonic.ty.is_float()) {
        ("add", false) => "add",
        ("sub", false) => "sub",
        ("mul", false) => "mul",
        ("and", false) => "and",
        ("or", false) => "or",
        ("xor", false) => "xor",
        ("add", true) => "fadd",
        ("sub", true) => "fsub",
        ("mul", true) => "fmul",
        ("div", true) => "fdiv",
        _ => return None,
    })
}

fn binary_intrinsic(mnemonic: &Mnemonic) -> Option<&'static str> {
    Some(match (mnemonic.operation.as_str(), mnemonic.ty.is_float()) {
        ("min", false) => mnemonic.by_sign("smin", "umin"),
        ("max", false) => mnemonic.by_sign("smax", "umax"),
        ("add_sat", false) => mnemonic.by_sign("sadd.sat", "uadd.sat"),
        ("sub_sat", false) => mnemonic.by_sign("ssub.sat", "usub.sat"),
        ("avgr", false) if mnemonic.ty.bits() == 8 => "x86.sse2.pavg.b",
        ("avgr", false) => "x86.sse2.pavg.w",
        ("min", true) => "minimum",
        ("max", true) => "maximum",
        ("copysign", true) => "copysign",
        _ => return None,
    })
}

fn unary_intrinsic(mnemonic: &Mnemonic) -> Option<&'static str> {
    Some(match (mnemonic.operation.as_str(), mnemonic.ty.is_float()) {
        ("abs", false) => "abs",
        ("clz", false) => "ctlz",
        ("ctz", false) => "cttz",
        ("popcnt", false) => "ctpop",
        ("abs", true) => "fabs",
        ("ceil", true) => "ceil",
        ("floor", true) => "floor",
        ("trunc", true) => "trunc",
        ("nearest", true) => "roundeven",
        ("sqrt", true) => "sqrt",
        _ => return None,
    })
}

fn predicate(mnemonic: &Mnemonic) -> Option<&'static str> {
    let [float, signed, unsigned] = match mnemonic.operation.as_str() {
        "eq" => ["oeq", "eq", "eq"],
        "ne" => ["une", "ne", "ne"],
        "lt" => ["olt", "slt", "ult"],
        "gt" => ["ogt", "sgt", "ugt"],
        "le" => ["ole", "sle", "ule"],
        "ge" => ["oge", "sge", "uge"],
        _ => return None,
    };
    Some(if mnemonic.ty.is_float() { float } else { mnemonic.by_sign(signed, unsigned) })
}
