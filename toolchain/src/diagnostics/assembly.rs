//! Translates the inline assembly with which programs ask the processor about itself into C.
//!
//! Such a statement has `cpuid`, `xgetbv` or `rdtsc`, and otherwise only moves values around.

use std::fmt::Write as _;

use super::brackets::{closing, split};

/// The header that the translation needs.
pub(super) const HEADER: &str = "cpu_model.h";

const KEYWORDS: [&str; 3] = ["__asm__", "__asm", "asm"];
const QUALIFIERS: [&str; 4] = ["__volatile__", "__volatile", "volatile", "inline"];

/// The constraints of the registers. Their values are kept in an array, in this order, followed by
/// those of the operands that may be in any register.
const REGISTERS: &str = "abcdSD";
const REGISTER_NAMES: [&str; 6] = ["ax", "bx", "cx", "dx", "si", "di"];
const VALUES: &str = "manyhands_asm";

/// Replaces each such statement in `source`, and keeps the numbers of its lines.
pub(super) fn translate_cpu_queries(source: &[u8]) -> Vec<u8> {
    // One character for each byte, since the file may have any encoding.
    let text: String = source.iter().map(|byte| char::from(*byte)).collect();
    let (mut output, mut rest) = (String::new(), text.as_str());
    while let Some(first) = rest.chars().next() {
        let word = rest.find(|it: char| !it.is_alphanumeric() && it != '_').unwrap_or(rest.len());
        let found = KEYWORDS.contains(&&rest[..word]).then(|| statement(&rest[word..])).flatten();
        let length = (word + found.as_ref().map_or(0, |it| it.0)).max(first.len_utf8());
        let (old, after) = rest.split_at(length);
        match found {
            Some((_, code)) => {
                let line_end =
                    if old.contains("\\\n") || old.contains("\\\r") { "\\\n" } else { "\n" };
                output.extend([code, line_end.repeat(old.matches('\n').count())]);
            }
            None => output.push_str(old),
        }
        rest = after;
    }
    output.chars().map(|it| u8::try_from(it).unwrap_or_default()).collect()
}

/// The length and the translation of the statement whose keyword precedes `text`.
fn statement(text: &str) -> Option<(usize, String)> {
    let open = text.bytes().take(100).position(|it| it == b'(')?;
    let mut words = text[..open].split(|it: char| it.is_whitespace() || it == '\\');
    words.all(|it| it.is_empty() || QUALIFIERS.contains(&it)).then_some(())?;
    let close = open + closing(&text[open..])?;
    let inside = without_comments(&text[open + 1..close]);
    let parts = split(&inside, ':');
    let operands = |part: usize| -> Option<Vec<Operand<'_>>> {
        let items = split(parts.get(part).unwrap_or(&""), ',').into_iter();
        items.filter(|it| !it.trim().is_empty()).map(Operand::parse).collect()
    };
    let (outputs, inputs) = (operands(1)?, operands(2)?);
    let translator = Translator { operands: &[&outputs[..], &inputs].concat() };
    Some((close + 1, translator.translate(parts.first()?, outputs.len())?))
}

/// Also joins the lines.
fn without_comments(text: &str) -> String {
    let mut pieces = text.split("/*");
    let first = pieces.next().into_iter();
    let code: String = first.chain(pieces.filter_map(|it| Some(it.split_once("*/")?.1))).collect();
    let lines = code.lines().filter_map(|line| line.split("//").next());
    lines.map(|line| line.trim_end().trim_end_matches('\\')).collect::<Vec<_>>().join(" ")
}

#[derive(Clone, Copy)]
struct Operand<'a> {
    /// The symbolic name with its brackets, or nothing.
    name: &'a str,
    constraint: &'a str,
    /// In parentheses.
    expression: &'a str,
}

impl<'a> Operand<'a> {
    fn parse(text: &'a str) -> Option<Self> {
        let (name, rest) = text.split_once('"')?;
        let (constraint, expression) = rest.split_once('"')?;
        Some(Self { name: name.trim(), constraint, expression: expression.trim() })
    }
}

struct Translator<'a> {
    /// The outputs, then the inputs.
    operands: &'a [Operand<'a>],
}

impl Translator<'_> {
    fn translate(&self, template: &str, outputs: usize) -> Option<String> {
        let size = REGISTERS.len() + self.operands.len();
        let mut code = format!("do {{ unsigned long long {VALUES}[{size}] = {{0}}; ");
        for (index, Operand { constraint, expression, .. }) in self.operands.iter().enumerate() {
            if index >= outputs || constraint.contains('+') {
                _ = write!(code, "{} = (unsigned long long){expression}; ", self.operand(index)?);
            }
        }
        code.push_str(&self.instructions(template)?);
        for (index, Operand { expression, .. }) in self.operands[..outputs].iter().enumerate() {
            _ = write!(code, "{expression} = {}; ", self.operand(index)?);
        }
        Some(code + "} while (0)")
    }

    fn instructions(&self, template: &str) -> Option<String> {
        let pieces: Vec<&str> = template.split('"').collect();
        // A macro between the strings would hide instructions.
        pieces.iter().step_by(2).all(|it| it.trim().is_empty()).then_some(())?;
        let text: String = pieces.into_iter().skip(1).step_by(2).collect();
        let text = text.replace("\\n", ";").replace("\\t", " ").replace(['{', '}'], "");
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
        let named = || self.operands.iter().position(|it| it.name == name && !name.is_empty());
        register.map(value).or_else(|| self.operand(name.parse().ok().or_else(named)?))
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_assembly_and_text_are_unchanged() {
        for source in [
            &b"asm(\"mulq %3\" : \"=a\"(low), \"=d\"(high) : \"0\"(a), \"r\"(b));"[..],
            b"asm(\"cpuid; addl $1, %%eax\" : \"=a\"(a)); asm(\"rdtsc\" : \"=A\"(t));",
            b"plasm(\"cpuid\"); int f(void) asm(\"g\"); /* \xe4 asm( */",
        ] {
            assert_eq!(translate_cpu_queries(source), source);
        }
    }
}
