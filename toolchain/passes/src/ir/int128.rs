//! Compiles 128-bit arithmetic to the [expansions](manyhands_wasm::wide) that workers recognise, by
//! editing LLVM IR.
//!
//! Each expansion is inline assembly, so that the optimiser keeps it intact. Clang 22 has
//! `-mwide-arithmetic`, but miscompiles some products with it.

use std::fmt::Write as _;

use manyhands_wasm::wide::{ADD, Expansion, MULTIPLY, SUBTRACT};

use crate::llvm::{self, is_instruction, words};

/// Replaces the products, sums and differences of type `i128` in `ir`.
#[must_use]
pub fn expand(ir: &str) -> String {
    let mut output = String::with_capacity(ir.len());
    for (number, line) in ir.split_inclusive('\n').enumerate() {
        match Operation::parse(line) {
            Some(operation) => operation.write(&format!("%wide.{number}"), &mut output),
            None => output.push_str(line),
        }
    }
    output
}

/// Whether `line` adds, subtracts or multiplies 128-bit integers.
pub(super) fn is_missed(line: &str) -> bool {
    let is_flag = |word: &&str| word.bytes().all(|it| it.is_ascii_lowercase());
    let mut operation = words(line).skip_while(|it| *it != "=").skip(1);
    is_instruction(line)
        && line.contains("i128")
        && matches!(operation.next(), Some("mul" | "add" | "sub"))
        && operation.find(|it| !is_flag(it)) == Some("i128")
}

struct Operation<'a> {
    result: &'a str,
    opcode: &'a str,
    operands: [&'a str; 2],
}

impl<'a> Operation<'a> {
    fn parse(line: &'a str) -> Option<Self> {
        let (result, rest) = line.strip_prefix("  ")?.split_once(" = ")?;
        let (opcode, rest) =
            rest.split_once(' ').filter(|it| matches!(it.0, "mul" | "add" | "sub"))?;
        let rest = rest.trim_start_matches("nuw ").trim_start_matches("nsw ");
        let operands = *llvm::list(rest.strip_prefix("i128 ")?).0.first_chunk()?;
        Some(Self { result, opcode, operands })
    }

    /// `name` is the prefix of the new values.
    fn write(&self, name: &str, output: &mut String) {
        let mut define = |suffix: &str, value: String| {
            _ = writeln!(output, "  {name}.{suffix} = {value}");
            format!("{name}.{suffix}")
        };
        let [[a_low, a_high], [b_low, b_high]] = [0, 1].map(|position| {
            let operand = self.operands[position];
            let shifted = define(&format!("shifted{position}"), format!("lshr i128 {operand}, 64"));
            [("low", operand), ("high", &shifted)].map(|(half, value)| {
                define(&format!("{half}{position}"), format!("trunc i128 {value} to i64"))
            })
        });
        let call = match self.opcode {
            "mul" => call(&MULTIPLY, &[&a_low, &b_low]),
            "add" => call(&ADD, &[&a_low, &a_high, &b_low, &b_high]),
            _ => call(&SUBTRACT, &[&a_low, &a_high, &b_low, &b_high]),
        };
        let pair = define("pair", call);
        let low = define("low", format!("extractvalue {{ i64, i64 }} {pair}, 0"));
        let mut high = define("high", format!("extractvalue {{ i64, i64 }} {pair}, 1"));
        if self.opcode == "mul" {
            // The optimiser removes these terms if the operands have only 64 bits.
            for (term, a, b) in [("first", a_low, b_high), ("second", a_high, b_low)] {
                let product = define(term, format!("mul i64 {a}, {b}"));
                high = define(&format!("{term}.sum"), format!("add i64 {high}, {product}"));
            }
        }
        let low = define("low.wide", format!("zext i64 {low} to i128"));
        let high = define("high.wide", format!("zext i64 {high} to i128"));
        let high = define("high.shifted", format!("shl i128 {high}, 64"));
        _ = writeln!(output, "  {} = or i128 {high}, {low}", self.result);
    }
}

/// A call of inline assembly, in which `$0` and `$1` are the results.
fn call(expansion: &Expansion, operands: &[&str]) -> String {
    let code: Vec<String> = expansion.text(|position| format!("${}", position + 2)).collect();
    format!(
        "call {{ i64, i64 }} asm \"{}\\0Alocal.set $1\\0Alocal.set $0\", \"=r,=r{}\"(i64 {}) \
         nounwind willreturn memory(none)",
        code.join("\\0A"),
        ",r".repeat(operands.len()),
        operands.join(", i64 ")
    )
}
