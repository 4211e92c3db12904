//! Adapts file-scope assembly that defines data, as with `.incbin`, to WebAssembly's assembler.
//!
//! That assembler has another syntax for sections, and needs the size of each data symbol.

use std::fmt::Write as _;

const PREFIX: &str = "module asm \"";

/// Returns the adapted `ir`, or `None` if it has no such assembly. The result must be compiled
/// without link-time optimisation, which would take the symbols for functions.
#[must_use]
pub fn adapt(ir: &str) -> Option<String> {
    let (mut output, mut is_in_data, mut has_data) = (String::new(), false, false);
    for line in ir.contains(PREFIX).then(|| ir.lines())? {
        let Some(text) = line.strip_prefix(PREFIX).and_then(|it| it.strip_suffix('"')) else {
            _ = writeln!(output, "{line}");
            continue;
        };
        // IR escapes tabs and quotes in hexadecimal.
        let statement = text.replace("\\09", " ");
        let statement = statement.trim();
        let (directive, rest) = statement.split_once(' ').unwrap_or((statement, ""));
        let section = if directive.ends_with("section") { rest.trim_start() } else { directive };
        let kind = [".rodata", ".data"].into_iter().find(|it| section.starts_with(it));
        let adapted = match (kind, directive) {
            (Some(kind), _) if !rest.ends_with('@') => {
                (is_in_data, has_data) = (true, true);
                format!(".section {kind}.assembly,\\22\\22,@")
            }
            (_, ".text" | ".previous" | ".popsection") if is_in_data => {
                is_in_data = false;
                ".text".to_owned()
            }
            _ if is_in_data => with_size(statement),
            _ => text.to_owned(),
        };
        _ = writeln!(output, "{PREFIX}{adapted}\"");
    }
    has_data.then_some(output)
}

/// Precedes a label with a size, which only has to exist.
fn with_size(statement: &str) -> String {
    let is_name = |name: &&str| name.chars().all(|it| it.is_alphanumeric() || "_.$".contains(it));
    match statement.split_once(':').map(|(label, _)| label.trim()).filter(is_name) {
        Some(label) => format!(".size {label}, 0\\0A{statement}"),
        None => statement.to_owned(),
    }
}
