//! Translates the operations that only vectors have.

use super::mnemonic::Mnemonic;
use super::translator::Translator;
use crate::error::{INSTRUCTION, Result};
use crate::ir::{Likelihood, Type, Value};

impl Translator<'_> {
    pub(super) fn vector(&mut self, mnemonic: &Mnemonic) -> Result<Value> {
        match mnemonic.source {
            Some(source) if source.lanes() > mnemonic.ty.lanes() => self.widen(mnemonic, source),
            Some(source) => self.narrow(mnemonic, source),
            None if let Some(result) = self.logic(mnemonic) => Ok(result),
            None => self.lanes(mnemonic),
        }
    }

    fn not(&mut self, value: &Value) -> Value {
        self.code.binary("xor", value, &value.ty.constant(-1))
    }

    fn logic(&mut self, mnemonic: &Mnemonic) -> Option<Value> {
        let (ty, operation) = (mnemonic.ty, mnemonic.operation.as_str());
        Some(match operation {
            "not" => {
                let value = self.pop();
                self.not(&value)
            }
            "andnot" => {
                let [a, b] = self.pop_array();
                let b = self.not(&b);
                self.code.binary("and", &a, &b)
            }
            "bitselect" => {
                let [a, b, mask] = self.pop_array();
                let inverse = self.not(&mask);
                let a = self.code.binary("and", &a, &mask);
                let b = self.code.binary("and", &b, &inverse);
                self.code.binary("or", &a, &b)
            }
            "any_true" => {
                let [bits] = self.pop_as(Type::int(128));
                self.code.compare("ne", &bits, &bits.ty.zero())
            }
            "all_true" => {
                let zeros = self.test_lanes("eq", ty);
                self.code.compare("eq", &zeros, &zeros.ty.zero())
            }
            "bitmask" => {
                let signs = self.test_lanes("slt", ty);
                self.code.resize(&signs, Type::I32)
            }
            "pmin" | "pmax" => {
                let [a, b] = self.pop_as(ty);
                let wins =
                    self.code.compare(if operation == "pmin" { "olt" } else { "ogt" }, &b, &a);
                self.code.select(&wins, [&b, &a], Likelihood::Unknown)
            }
            _ => return None,
        })
    }

    /// Compares each lane with zero, and returns an integer with one bit for each.
    fn test_lanes(&mut self, predicate: &str, ty: Type) -> Value {
        let [vector] = self.pop_as(ty);
        let holds = self.code.compare(predicate, &vector, &ty.zero());
        self.code.cast("bitcast", &holds, Type::int(ty.lanes()))
    }

    fn pop_lane(&mut self, ty: Type) -> Value {
        let value = self.pop();
        self.code.cast("trunc", &value, ty.lane())
    }

    fn lanes(&mut self, mnemonic: &Mnemonic) -> Result<Value> {
        let ty = mnemonic.ty;
        Ok(match mnemonic.operation.as_str() {
            "splat" => {
                let value = self.pop_lane(ty);
                self.code.splat(&value, ty.lanes())
            }
            "replace_lane" => {
                let (value, [vector]) = (self.pop_lane(ty), self.pop_as(ty));
                self.code.replace_lane(&vector, mnemonic.lane()?, &value)
            }
            "extract_lane" => {
                let [vector] = self.pop_as(ty);
                let value = self.code.extract_lane(&vector, mnemonic.lane()?);
                let to = if ty.bits() < 32 { Type::I32 } else { value.ty };
                self.code.cast(mnemonic.extension(), &value, to)
            }
            "shuffle" => {
                let [a, b] = self.pop_as(ty);
                self.code.shuffle([&a, &b], &mnemonic.lanes)
            }
            "swizzle" => {
                // The processor gives zero only for indices from 128 on, and not from 16 on.
                let [bytes, indices] = self.pop_as(ty);
                let indices = self.code.intrinsic("uadd.sat", ty, &[&indices, &ty.constant(112)]);
                self.code.intrinsic("x86.ssse3.pshuf.b.128", ty, &[&bytes, &indices])
            }
            "q15mulr_sat" => {
                // The processor's result is the smallest number only if it has overflowed.
                let [a, b] = self.pop_as(ty);
                let product = self.code.intrinsic("x86.ssse3.pmul.hr.sw.128", ty, &[&a, &b]);
                let overflows = self.code.compare("eq", &product, &ty.constant(i16::MIN));
                self.code.select(
                    &overflows,
                    [&ty.constant(i16::MAX), &product],
                    Likelihood::Unknown,
                )
            }
            _ => return Err(INSTRUCTION),
        })
    }

    /// Translates an operation whose result has half as many lanes as its operands.
    fn widen(&mut self, mnemonic: &Mnemonic, source: Type) -> Result<Value> {
        let (ty, operation) = (mnemonic.ty, mnemonic.operation.as_str());
        let first = if operation.ends_with("_high") { ty.lanes() } else { 0 };
        let half: Vec<u32> = (first..first + ty.lanes()).collect();
        let pick = |this: &mut Self, vector: &Value, lanes: &[u32]| {
            let picked = this.code.shuffle([vector, vector], lanes);
            match (source.is_float(), ty.is_float()) {
                (true, _) => this.code.cast("fpext", &picked, ty),
                (false, true) => mnemonic.convert(&mut this.code, &picked, ty),
                (false, false) => this.code.cast(mnemonic.extension(), &picked, ty),
            }
        };
        Ok(match operation {
            "extend_low" | "extend_high" | "convert_low" | "promote_low" => {
                let [vector] = self.pop_as(source);
                pick(self, &vector, &half)
            }
            "extmul_low" | "extmul_high" => {
                let [a, b] = self.pop_as(source).map(|vector| pick(self, &vector, &half));
                self.code.binary("mul", &a, &b)
            }
            "extadd_pairwise" => {
                let [vector] = self.pop_as(source);
                let [even, odd] = [0, 1].map(|first| {
                    pick(self, &vector, &(first..source.lanes()).step_by(2).collect::<Vec<_>>())
                });
                self.code.binary("add", &even, &odd)
            }
            "dot" => {
                let [a, b] = self.pop_as(source);
                self.code.intrinsic("x86.sse2.pmadd.wd", ty, &[&a, &b])
            }
            _ => return Err(INSTRUCTION),
        })
    }

    /// Translates an operation whose result has twice as many lanes as its operands.
    fn narrow(&mut self, mnemonic: &Mnemonic, source: Type) -> Result<Value> {
        let ty = mnemonic.ty;
        Ok(match mnemonic.operation.as_str() {
            "narrow" => {
                let name = match ty.bits() {
                    8 => mnemonic.by_sign("x86.sse2.packsswb.128", "x86.sse2.packuswb.128"),
                    _ => mnemonic.by_sign("x86.sse2.packssdw.128", "x86.sse41.packusdw"),
                };
                let [a, b] = self.pop_as(source);
                self.code.intrinsic(name, ty, &[&a, &b])
            }
            // With `fptrunc`, LLVM would undo the detour of products through doubles.
            "demote_zero" => {
                let [vector] = self.pop_as(source);
                self.code.intrinsic("x86.sse2.cvtpd2ps", ty, &[&vector])
            }
            "trunc_sat_zero" => {
                let [vector] = self.pop_as(source);
                let low = mnemonic.convert(&mut self.code, &vector, ty.with_lanes(2));
                self.code.shuffle([&low, &low.ty.zero()], &[0, 1, 2, 3])
            }
            _ => return Err(INSTRUCTION),
        })
    }
}
