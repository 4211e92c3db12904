//! Translates the operations that only scalars have, including all that can trap.

use super::mnemonic::Mnemonic;
use super::translator::Translator;
use crate::error::{INSTRUCTION, Result};
use crate::ir::{Likelihood, Type, Value};

impl Translator<'_> {
    pub(super) fn scalar(&mut self, mnemonic: &Mnemonic) -> Result<Value> {
        let (ty, operation) = (mnemonic.ty, mnemonic.operation.as_str());
        if let Some(source) = mnemonic.source {
            let value = self.pop();
            return Ok(match operation {
                "wrap" => self.code.cast("trunc", &value, ty),
                "promote" => self.code.cast("fpext", &value, ty),
                "demote" => self.code.cast("fptrunc", &value, ty),
                "reinterpret" => self.code.cast("bitcast", &value, ty),
                "extend" => {
                    let low = self.code.resize(&value, source);
                    self.code.cast(mnemonic.extension(), &low, ty)
                }
                "trunc" => self.truncate(mnemonic, &value),
                _ => return Err(INSTRUCTION),
            });
        }
        Ok(match operation {
            "eqz" => {
                let value = self.pop();
                self.code.compare("eq", &value, &ty.zero())
            }
            "rotl" | "rotr" => {
                let [value, count] = self.pop_array();
                let funnel_shift = if operation == "rotl" { "fshl" } else { "fshr" };
                self.code.intrinsic(funnel_shift, ty, &[&value, &value, &count])
            }
            "div" | "rem" => self.divide(mnemonic),
            _ => return Err(INSTRUCTION),
        })
    }

    fn divide(&mut self, mnemonic: &Mnemonic) -> Value {
        let ([dividend, mut divisor], ty) = (self.pop_array(), mnemonic.ty);
        let is_zero = self.code.compare("eq", &divisor, &ty.zero());
        self.code.trap_if(&is_zero);
        if mnemonic.is_signed {
            // Dividing the smallest number by -1 overflows. The remainder is 0, as for 1.
            let negates = self.code.compare("eq", &divisor, &ty.constant(-1));
            if mnemonic.operation == "rem" {
                divisor =
                    self.code.select(&negates, [&ty.constant(1), &divisor], Likelihood::Unknown);
            } else {
                let smallest = ty.constant(i64::MIN >> (64 - ty.bits()));
                let is_smallest = self.code.compare("eq", &dividend, &smallest);
                let overflows = self.code.binary("and", &negates, &is_smallest);
                self.code.trap_if(&overflows);
            }
        }
        let instruction = format!("{}{}", mnemonic.by_sign('s', 'u'), mnemonic.operation);
        self.code.binary(&instruction, &dividend, &divisor)
    }

    /// Converts a float to an integer, and traps if it is a NaN or out of range.
    fn truncate(&mut self, mnemonic: &Mnemonic, value: &Value) -> Value {
        let whole = self.code.intrinsic("trunc", value.ty, &[value]);
        let count = 1_i128 << mnemonic.ty.bits();
        let (start, end) = mnemonic.by_sign((-count / 2, count / 2), (0, count));
        for (predicate, bound) in [("ult", start), ("uge", end)] {
            // Each bound is exact in both types of floats.
            let bound = self.code.cast("sitofp", &Type::int(128).constant(bound), value.ty);
            let is_outside = self.code.compare(predicate, &whole, &bound);
            self.code.trap_if(&is_outside);
        }
        self.code.cast(mnemonic.by_sign("fptosi", "fptoui"), &whole, mnemonic.ty)
    }
}
