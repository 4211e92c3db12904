//! Computes `x**n` with the multiplications that GCC uses, so that it rounds alike.

use std::collections::BTreeMap;

use super::module::{Function, call, definition};
use crate::llvm::{is_instruction, words};

/// Flang marks the program's own arithmetic with this flag, but not its expansion of small powers.
const CONTRACT: &str = " contract ";

/// GCC squares for an even exponent. For 3, 5, 7 and so on, one factor has this exponent. These are
/// the odd entries of `powi_table` in GCC's `tree-ssa-math-opts.cc`, which decide the rounding.
const ODD_FACTORS: [u32; 15] = [2, 3, 4, 6, 6, 10, 9, 16, 16, 12, 13, 17, 18, 24, 26];
const EXPONENT_MAX: u32 = 32;

struct Power {
    ty: String,
    base: String,
    exponent: i32,
}

/// Also removes the [`CONTRACT`] flags, since x86-64 has no fused multiply-add by default.
pub(super) fn as_gcc(function: &mut Function, is_optimised: bool) {
    let mut known = BTreeMap::new();
    function.replace(|_, line| {
        let Some(power) = Power::parse(line, &known) else {
            return line.contains(CONTRACT).then(|| vec![line.replace(CONTRACT, " ")]);
        };
        let result = definition(line).0;
        let lines = if is_optimised { power.multiplications(result) } else { power.call(result) };
        known.insert(result.to_owned(), power);
        Some(lines)
    });
}

/// Whether `line` still lets the optimiser fuse a multiplication.
pub(super) fn is_missed(line: &str) -> bool {
    is_instruction(line) && words(line).any(|it| it == CONTRACT.trim())
}

impl Power {
    fn parse(line: &str, known: &BTreeMap<String, Self>) -> Option<Self> {
        let (ty, base, exponent) = match call(line).filter(|it| it.name.starts_with("@llvm.powi")) {
            Some(call) => {
                let (ty, base) = call.items.first()?.split_once(' ')?;
                (ty, base, call.items.get(1)?.strip_prefix("i32 ")?.parse().ok()?)
            }
            None => {
                let (ty, operands) = definition(line).1.strip_prefix("fmul ")?.split_once(' ')?;
                let mut operands = operands.split(", ");
                let (left, base) = (operands.next()?, operands.next()?);
                let lower = || known.get(left).filter(|it| it.base == base && it.exponent > 0);
                (ty, base, if left == base { 2 } else { lower()?.exponent + 1 })
            }
        };
        let is_expanded = (2..=EXPONENT_MAX).contains(&i32::unsigned_abs(exponent));
        (is_expanded && matches!(ty, "float" | "double")).then(|| Self {
            ty: ty.to_owned(),
            base: base.to_owned(),
            exponent,
        })
    }

    /// Computes all lower powers too. The optimiser removes the unused ones.
    fn multiplications(&self, result: &str) -> Vec<String> {
        let (Self { ty, base, exponent }, last) = (self, self.exponent.unsigned_abs());
        let name = |power: u32| match power {
            1 => base.clone(),
            _ if power == last && *exponent > 0 => result.to_owned(),
            _ => format!("{result}.{power}"),
        };
        let product = |power: u32| {
            let half = power / 2;
            let factor = if power % 2 == 1 { ODD_FACTORS[half as usize - 1] } else { half };
            format!("{} = fmul {ty} {}, {}", name(power), name(factor), name(power - factor))
        };
        let inverse = (*exponent < 0).then(|| format!("{result} = fdiv {ty} 1.0, {}", name(last)));
        (2..=last).map(product).chain(inverse).collect()
    }

    /// Without optimisation, GCC uses the binary method, as LLVM does.
    fn call(&self, result: &str) -> Vec<String> {
        let Self { ty, base, exponent } = self;
        let bits = if ty == "float" { 32 } else { 64 };
        vec![format!("{result} = call {ty} @llvm.powi.f{bits}.i32({ty} {base}, i32 {exponent})")]
    }
}
