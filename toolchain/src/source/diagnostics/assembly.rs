//! Translates simple inline assembly into C.

mod cpu_query;
mod operand;
mod vector;

use self::operand::Operand;
use super::brackets::{closing, split};

/// The header that the translation needs.
pub(super) const HEADER: &str = "cpu_model.h";

const KEYWORDS: [&str; 3] = ["__asm__", "__asm", "asm"];
const QUALIFIERS: [&str; 4] = ["__volatile__", "__volatile", "volatile", "inline"];

/// Replaces each statement that has a translation, and keeps the numbers of the lines.
pub(super) fn translate(source: &[u8]) -> Vec<u8> {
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
    let (text, operands) = (instructions(parts.first()?)?, [&outputs[..], &inputs].concat());
    let code = cpu_query::translate(&text, &operands, outputs.len())
        .or_else(|| vector::translate(&text, &operands, outputs.len()))?;
    Some((close + 1, code))
}

/// The text of the strings in `template`, with `;` between the instructions.
fn instructions(template: &str) -> Option<String> {
    let pieces: Vec<&str> = template.split('"').collect();
    // A macro between the strings would hide instructions.
    pieces.iter().step_by(2).all(|it| it.trim().is_empty()).then_some(())?;
    let text: String = pieces.into_iter().skip(1).step_by(2).collect();
    Some(text.replace("\\n", ";").replace("\\t", " ").replace(['{', '}'], ""))
}

/// Also joins the lines.
fn without_comments(text: &str) -> String {
    let mut pieces = text.split("/*");
    let first = pieces.next().into_iter();
    let code: String = first.chain(pieces.filter_map(|it| Some(it.split_once("*/")?.1))).collect();
    let lines = code.lines().filter_map(|line| line.split("//").next());
    lines.map(|line| line.trim_end().trim_end_matches('\\')).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_assembly_and_text_are_unchanged() {
        for source in [
            &b"asm(\"mulq %3\" : \"=a\"(low), \"=d\"(high) : \"0\"(a), \"r\"(b));"[..],
            b"asm(\"cpuid; addl $1, %%eax\" : \"=a\"(a)); asm(\"rdtsc\" : \"=A\"(t));",
            b"asm(\"minps %1, %0\" : \"=x\"(a) : \"x\"(b)); asm(\"\" : \"=x\"(a) : \"0\"(b));",
            b"plasm(\"cpuid\"); int f(void) asm(\"g\"); /* \xe4 asm( */",
        ] {
            assert_eq!(translate(source), source);
        }
    }
}
