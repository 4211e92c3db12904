//! The reference counter, which adds the work of every instruction to a global before it runs.

use manyhands_prepare::{FUNCTION_ENTRY_WORK, work_of};
use wasm_encoder::{CodeSection, Encode, InstructionSink, Module, RawSection, ValType};
use wasmparser::{Parser, Payload};

/// The export name of the counter.
pub(crate) const NAIVE: &str = "naive";

/// Adds the naive counter to `wasm`, which must have a global section.
pub(crate) fn instrument(wasm: &[u8]) -> Vec<u8> {
    let mut module = Module::new();
    let mut code = CodeSection::new();
    let mut bodies_left = 0;
    let mut counter_index = None;
    for payload in Parser::new(0).parse_all(wasm) {
        match payload.unwrap() {
            Payload::GlobalSection(globals) => {
                counter_index = Some(globals.count());
                let rest = &wasm[globals.original_position()..globals.range().end];
                let mut data = Vec::new();
                (globals.count() + 1).encode(&mut data);
                data.extend_from_slice(rest);
                ValType::I64.encode(&mut data);
                data.extend_from_slice(b"\x01\x42\0\x0b");
                module.section(&RawSection { id: 6, data: &data });
            }
            Payload::ExportSection(exports) => {
                let mut data = Vec::new();
                (exports.count() + 1).encode(&mut data);
                data.extend_from_slice(&wasm[exports.original_position()..exports.range().end]);
                NAIVE.encode(&mut data);
                data.push(3);
                counter_index.unwrap().encode(&mut data);
                module.section(&RawSection { id: 7, data: &data });
            }
            Payload::CodeSectionStart { count, .. } => bodies_left = count,
            Payload::CodeSectionEntry(body) => {
                code.raw(&instrument_body(wasm, &body, counter_index.unwrap()));
                bodies_left -= 1;
                if bodies_left == 0 {
                    module.section(&code);
                }
            }
            other => {
                if let Some((id, range)) = other.as_section() {
                    module.section(&RawSection { id, data: &wasm[range] });
                }
            }
        }
    }
    module.finish()
}

fn instrument_body(
    wasm: &[u8],
    body: &wasmparser::FunctionBody<'_>,
    counter_index: u32,
) -> Vec<u8> {
    let mut operators = body.get_operators_reader().unwrap();
    let mut out = wasm[body.range().start..operators.original_position()].to_vec();
    let add = |out: &mut Vec<u8>, work: u64| {
        let sink = &mut InstructionSink::new(out);
        sink.global_get(counter_index)
            .i64_const(work.cast_signed())
            .i64_add()
            .global_set(counter_index);
    };
    add(&mut out, FUNCTION_ENTRY_WORK);
    while !operators.eof() {
        let (operator, start) = operators.read_with_offset().unwrap();
        match work_of(&operator) {
            0 => {}
            work => add(&mut out, work),
        }
        out.extend_from_slice(&wasm[start..operators.original_position()]);
    }
    out
}
