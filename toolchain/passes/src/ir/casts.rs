//! Makes a float that does not fit an integer type convert as with GCC on x86-64, by editing LLVM
//! IR.
//!
//! WebAssembly saturates. x86 converts to a signed integer of 32 or 64 bits, which is the minimum
//! if the value does not fit, and keeps the low bits. Programs rely on that for negative values.
//! GCC saturates a constant, so that stays as it is.

use std::fmt::Write as _;

use crate::llvm::{is_instruction, words};

/// Replaces the saturating conversions of `float` and `double` in `ir`, which clang emits under
/// `-fno-strict-float-cast-overflow`.
#[must_use]
pub fn as_on_x86(ir: &str) -> String {
    let mut output = String::with_capacity(ir.len());
    for (number, line) in ir.split_inclusive('\n').enumerate() {
        match Cast::parse(line) {
            Some(cast) => cast.write(&format!("%cast.{number}"), &mut output),
            None => output.push_str(line),
        }
    }
    output
}

/// Whether `line` converts a variable with saturation, and this pass did not write it.
pub(super) fn is_missed(line: &str) -> bool {
    if !is_instruction(line) || !line.contains("@llvm.fpto") || line.starts_with("  %cast.") {
        return false;
    }
    let mut call = words(line).skip_while(|it| !it.starts_with("@llvm.fpto"));
    let parts: Vec<&str> = call.next().unwrap_or_default().split('.').collect();
    matches!(parts[..], [_, _, "sat", "i8" | "i16" | "i32" | "i64", "f32" | "f64"])
        && call.any(|it| it.starts_with('%'))
}

struct Cast<'a> {
    result: &'a str,
    is_signed: bool,
    /// The operand's type, and its suffix in the names of intrinsics.
    float: (&'a str, &'a str),
    operand: &'a str,
    bits: u32,
}

impl<'a> Cast<'a> {
    fn parse(line: &'a str) -> Option<Self> {
        let (result, rest) = line.strip_prefix("  ")?.split_once(" = call ")?;
        let (integer, rest) = rest.split_once(" @llvm.fpto")?;
        let ((sign, _), (_, argument)) = (rest.split_once('.')?, rest.split_once('(')?);
        let (float, operand) = argument.split_once(')')?.0.split_once(' ')?;
        let float = [("float", "f32"), ("double", "f64")].into_iter().find(|it| it.0 == float)?;
        let bits =
            integer.strip_prefix('i')?.parse().ok().filter(|it| [8, 16, 32, 64].contains(it))?;
        let is_signed = sign == "si";
        operand.starts_with('%').then_some(Self { result, is_signed, float, operand, bits })
    }

    /// `name` is the prefix of the new values.
    fn write(&self, name: &str, output: &mut String) {
        let &Self { result, is_signed, float: (float, suffix), operand, bits } = self;
        let wide = if bits == 64 || (bits == 32 && !is_signed) { 64 } else { 32 };
        let mut line = |text: String| _ = writeln!(output, "  {text}");
        let below = |power: u64| format!("{float} {operand}, 0x{:X}", (1023 + power) << 52);
        let convert =
            |sign| format!("call i{wide} @llvm.fpto{sign}.sat.i{wide}.{suffix}({float} {operand})");
        let minimum = i64::MIN >> (64 - wide);
        line(format!("{name}.signed = {}", convert("si")));
        line(format!("{name}.fits = fcmp olt {}", below(u64::from(wide) - 1)));
        let signed = format!("select i1 {name}.fits, i{wide} {name}.signed, i{wide} {minimum}");
        if is_signed && bits == wide {
            return line(format!("{result} = {signed}"));
        }
        line(format!("{name} = {signed}"));
        if bits < wide {
            return line(format!("{result} = trunc i{wide} {name} to i{bits}"));
        }
        // GCC converts the upper half of the range separately. Beyond that, it gets 0.
        line(format!("{name}.unsigned = {}", convert("ui")));
        line(format!("{name}.bounded = fcmp olt {}", below(64)));
        line(format!("{name}.upper = select i1 {name}.bounded, i64 {name}.unsigned, i64 0"));
        line(format!("{name}.large = fcmp oge {}", below(63)));
        line(format!("{result} = select i1 {name}.large, i64 {name}.upper, i64 {name}"));
    }
}
