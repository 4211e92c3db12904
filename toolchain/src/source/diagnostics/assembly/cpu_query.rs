//! Statements with which programs ask the processor about itself. They have `cpuid`, `xgetbv` or
//! `rdtsc`, and otherwise only move values around.

use std::fmt::Write as _;

use super::operand::{Operand, position};

/// The constraints of the registers. Their values are kept in an array, in this order, followed by
/// those of the operands that may be in any register.
const REGISTERS: &str = "abcdSD";
const REGISTER_NAMES: [&str; 6] = ["ax", "bx", "cx", "dx", "si", "di"];
const VALUES: &str = "manyhands_asm";

/// The C for `instructions`. The first `outputs` of `operands` are outputs.
pub(super) fn translate(
    instructions: &str,
    operands: &[Operand<'_>],
    outputs: usize,
) -> Option<String> {
    Translator { operands }.translate(instructions, outputs)
}

struct Translator<'a> {
    /// The outputs, then the inputs.
    operands: &'a [Operand<'a>],
}

impl Translator<'_> {
    fn translate(&self, text: &str, outputs: usize) -> Option<String> {
        let size = REGISTERS.len() + self.operands.len();
        let mut code = format!("do {{ unsigned long long {VALUES}[{size}] = {{0}}; ");
        for (index, Operand { constraint, expression, .. }) in self.operands.iter().enumerate() {
            if index >= outputs || constraint.contains('+') {
                _ = write!(code, "{} = (unsigned long long){expression}; ", self.operand(index)?);
            }
        }
        code.push_str(&self.instructions(text)?);
        for (index, Operand { expression, .. }) in self.operands[..outputs].iter().enumerate() {
            _ = write!(code, "{expression} = {}; ", self.operand(index)?);
        }
        Some(code + "} while (0)")
    }

    fn instructions(&self, text: &str) -> Option<String> {
        let [a, b, c, d] = [0, 1, 2, 3].map(value);
        let (mut code, mut pushed, mut has_query) = (String::new(), Vec::new(), false);
        for (number, line) in text.split(';').map(str::trim).enumerate() {
            let (mnemonic, rest) = line.split_once(' ').unwrap_or((line, ""));
            let rest = rest.replace(' ', "");
            let arguments =
                || rest.split(',').map(|it| self.argument(it)).collect::<Option<Vec<_>>>();
            let saved = format!("{VALUES}{number}");
            let save = |from: &str| format!("unsigned long long {saved} = {from};");
            let query = match (mnemonic, rest.as_str()) {
                ("cpuid", "") | (".byte", "0x0f,0xa2") => {
                    let ask = |index| format!("manyhands_cpuid({saved}, {c}, {index})");
                    let [ask_a, ask_b, ask_c, ask_d] = [0, 1, 2, 3].map(ask);
                    Some(format!(
                        "{} {a} = {ask_a}; {b} = {ask_b}; {d} = {ask_d}; {c} = {ask_c};",
                        save(&a)
                    ))
                }
                ("xgetbv", "") | (".byte", "0x0f,0x01,0xd0") => {
                    Some(format!("{a} = MANYHANDS_XCR0; {d} = 0;"))
                }
                ("rdtsc", "") => Some(format!(
                    "{} {a} = (unsigned){saved}; {d} = {saved} >> 32;",
                    save("manyhands_rdtsc()")
                )),
                _ => None,
            };
            has_query |= query.is_some();
            let step = match (query, mnemonic.trim_end_matches(['l', 'q']), arguments().as_deref())
            {
                (Some(query), ..) => query,
                (_, "" | "lfence" | "mfence", _) => continue,
                (_, "mov", Some([from, to])) => format!("{to} = {from};"),
                (_, "xor", Some([from, to])) => format!("{to} ^= {from};"),
                (_, "xchg", Some([one, other])) => {
                    format!("{} {one} = {other}; {other} = {saved};", save(one))
                }
                (_, "push", Some([from])) => {
                    pushed.push(saved.clone());
                    save(from)
                }
                (_, "pop", Some([to])) => format!("{to} = {};", pushed.pop()?),
                _ => return None,
            };
            // Each step opens a block, because C89 has declarations only at the start of one.
            code = format!("{code}{{ {step} ");
        }
        has_query.then(|| code.clone() + &"} ".repeat(code.matches('{').count()))
    }

    /// The C expression for `$1`, `%%ebx`, `%k1` or `%[name]`.
    fn argument(&self, text: &str) -> Option<String> {
        if let Some(number) = text.strip_prefix('$') {
            return Some(number.to_owned());
        }
        let name = text.strip_prefix('%')?.trim_start_matches(['%', 'k', 'q']);
        let register = REGISTER_NAMES.iter().position(|it| name.get(1..) == Some(it));
        register.map(value).or_else(|| self.operand(position(self.operands, name)?))
    }

    fn operand(&self, index: usize) -> Option<String> {
        let constraint = self.operands.get(index)?.constraint.trim_start_matches(['=', '+', '&']);
        match constraint.parse() {
            Ok(output) => (output < index).then(|| self.operand(output)).flatten(),
            Err(_) if matches!(constraint, "r" | "q" | "g" | "m" | "rm" | "i") => {
                Some(value(REGISTERS.len() + index))
            }
            Err(_) => REGISTERS.find(constraint).filter(|_| constraint.len() == 1).map(value),
        }
    }
}

fn value(index: usize) -> String {
    format!("{VALUES}[{index}]")
}
