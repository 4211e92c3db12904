//! Replaces the DWARF of a linked module with the markers and table of [`manyhands_wasm::lines`].

use manyhands_wasm::info::ModuleInfo;
pub use manyhands_wasm::lines::SourceLine;
use manyhands_wasm::lines::TableWriter;
use manyhands_wasm::refusal::Refusal;
use manyhands_wasm::splice::splice;
use wasm_encoder::{CodeSection, InstructionSink, Section as _};
use wasmparser::{BinaryReaderError, CustomSectionReader, FunctionBody, Operator, Parser, Payload};

/// Whether a custom section is DWARF. That refers to offsets in the code, so passes must drop it.
pub(crate) fn is_dwarf(section: &CustomSectionReader<'_>) -> bool {
    section.name().starts_with(".debug_")
}

/// The name and contents of each DWARF section.
pub fn dwarf_sections(wasm: &[u8]) -> impl Iterator<Item = (&str, &[u8])> {
    Parser::new(0).parse_all(wasm).filter_map(|payload| match payload {
        Ok(Payload::CustomSection(it)) if is_dwarf(&it) => Some((it.name(), it.data())),
        _ => None,
    })
}

/// Marks the lines in `wasm`. `locate` returns those of a DWARF address, innermost first.
///
/// # Errors
/// A [`Refusal`] if `wasm` is malformed.
pub fn mark(wasm: &[u8], locate: impl Fn(u64) -> Vec<SourceLine>) -> Result<Vec<u8>, Refusal> {
    let start = Parser::new(0).parse_all(wasm).find_map(|payload| match payload {
        Ok(Payload::CodeSectionStart { range, .. }) => Some(range.start),
        _ => None,
    });
    let locate = |offset: usize| locate((offset - start.unwrap_or_default()) as u64);
    let (mut code, mut table) = (CodeSection::new(), TableWriter::default());
    for body in &ModuleInfo::read(wasm)?.code {
        code.raw(&mark_function(wasm, body, &locate, &mut table)?);
    }
    let should_drop = |it: &Payload<'_>| matches!(it, Payload::CustomSection(it) if is_dwarf(it));
    let mut module = splice(wasm, &[&code], should_drop)?;
    table.finish().append_to(&mut module);
    Ok(module)
}

/// Other passes must treat the marked code like the original. So there is no marker in dead code,
/// which they may drop, nor between a call and its simple operands or a following `unreachable`.
fn mark_function(
    wasm: &[u8],
    body: &FunctionBody<'_>,
    locate: &impl Fn(usize) -> Vec<SourceLine>,
    table: &mut TableWriter,
) -> Result<Vec<u8>, BinaryReaderError> {
    use Operator as O;
    let mut operators = body.get_operators_reader()?;
    let mut code = wasm[body.range().start..operators.original_position()].to_vec();
    let (mut lines, mut liveness) = (Vec::new(), Liveness::default());
    let (mut copied, mut operands_start) =
        (operators.original_position(), operators.original_position());
    let mut follows_call = false;
    while !operators.eof() {
        let (operator, offset) = operators.read_with_offset()?;
        let is_wanted = may_trap(&wasm[offset..]) && !(follows_call && operator == O::Unreachable);
        let current = (is_wanted && liveness.dead_depth.is_none()).then(|| locate(offset));
        if let Some(current) = current.filter(|it| *it != lines) {
            code.extend(&wasm[copied..operands_start]);
            InstructionSink::new(&mut code).nop();
            table.push(&current);
            (lines, copied) = (current, operands_start);
        }
        liveness.advance(&operator);
        follows_call = matches!(operator, O::Call { .. } | O::CallIndirect { .. });
        let is_constant = matches!(
            operator,
            O::I32Const { .. } | O::I64Const { .. } | O::F32Const { .. } | O::F64Const { .. }
        );
        if !is_constant && !matches!(operator, O::LocalGet { .. }) {
            operands_start = operators.original_position();
        }
    }
    code.extend(&wasm[copied..body.range().end]);
    Ok(code)
}

/// Whether the instruction at the start of `code` may trap or call a function.
const fn may_trap(code: &[u8]) -> bool {
    matches!(
        code,
        // `unreachable`, calls, loads and stores; divisions; conversions to integers; atomics.
        [0x00 | 0x10 | 0x11 | 0x28..=0x3e | 0x6d..=0x70 | 0x7f..=0x82 | 0xa8..=0xb1 | 0xfe, ..]
        // Bulk memory, and the loads and stores of vectors.
        | [0xfc, 8..=17, ..] | [0xfd, 0..=11 | 84..=93, ..]
    )
}

/// Tracks whether code is unreachable, as a validator does.
#[derive(Default)]
struct Liveness {
    depth: usize,
    /// The depth of the block whose remaining code is dead.
    dead_depth: Option<usize>,
}

impl Liveness {
    fn advance(&mut self, operator: &Operator<'_>) {
        use Operator as O;
        match operator {
            O::Block { .. } | O::Loop { .. } | O::If { .. } | O::TryTable { .. } => self.depth += 1,
            O::Else | O::End => {
                self.dead_depth.take_if(|depth| *depth == self.depth);
                self.depth = self.depth.saturating_sub(usize::from(*operator == O::End));
            }
            O::Br { .. } | O::BrTable { .. } | O::Return | O::Unreachable => self.stop(),
            O::Throw { .. } | O::ThrowRef => self.stop(),
            _ => {}
        }
    }

    fn stop(&mut self) {
        self.dead_depth.get_or_insert(self.depth);
    }
}
