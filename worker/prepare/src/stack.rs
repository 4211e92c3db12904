//! Makes a program trap on stack overflow.
//!
//! Compilers keep a shadow stack in linear memory, often directly above the program's data and only
//! 64 KiB large. An overflow then silently corrupts that data. [`guard`] adds a check that prints
//! advice and traps instead. The check is part of the module, so it works in every sandbox.
//!
//! [`enlarge`] gives a larger stack to a program that cannot be linked again.

use wasm_encoder::{
    BlockType, ConstExpr, CustomSection, Function, InstructionSink, Section as _, ValType,
};
use wasmparser::{BinaryReaderError, DataKind, FunctionBody, Operator, Parser, Payload};

use crate::abi::PAGE_BYTES;
use crate::features;
use crate::reencode::{Edits, Pass, Site, reencode, unaligned};
use crate::refusal::Refusal;
use crate::shape::{self, STACK_POINTER, Shape, constant, count, malformed};

/// The last words of a program whose stack is full; as many bytes as whole numbers have.
const MESSAGE: &[u8; 80] =
    b"the stack is full: link the program with -Wl,-z,stack-size=8388608, for example\n";

/// The same for an enlarged stack, whose user has no linker to ask.
const MESSAGE_ENLARGED: &[u8; 80] =
    b"the stack is full: the program recurses too deeply, or its data nests too deep.\n";

/// The custom section that marks a module whose stack is guarded already.
const GUARDED: &str = "manyhands.stack-guard";

/// Returns the module with an end to its stack, if that lies above data.
///
/// # Errors
/// A [`Refusal`] if this is no module.
pub fn guard(wasm: &[u8]) -> Result<Option<Vec<u8>>, Refusal> {
    features::validate(wasm)?;
    let shape = shape::read(wasm)?;
    let Some(lowest) = lowest(wasm, &shape).map_err(|error| malformed(&error))? else {
        return Ok(None);
    };
    rewrite(wasm, &shape, lowest, None).map(Some)
}

/// Returns the module with a guarded stack of `pages` pages, appended to its initial memory.
/// `None` if it has no stack pointer, or its memory cannot grow by that much.
///
/// The program's allocator must already know where its heap ends, as in a module that was
/// pre-initialised. One that takes all initial memory for its heap would overwrite the new stack.
///
/// # Errors
/// A [`Refusal`] if this is no module.
pub fn enlarge(wasm: &[u8], pages: u16) -> Result<Option<Vec<u8>>, Refusal> {
    features::validate(wasm)?;
    let shape = shape::read(wasm)?;
    let Some(memory) = shape.memories.first().filter(|_| shape.has_stack_pointer()) else {
        return Ok(None);
    };
    // Leaf functions use memory below the pointer without moving it, so one page stays free.
    let bottom = memory.initial + 1;
    let end = bottom + u64::from(pages);
    let address = |page: u64| u32::try_from(page * PAGE_BYTES).ok();
    let fits = memory.maximum.is_none_or(|maximum| end <= maximum);
    let (Some(lowest), Some(top), true) = (address(bottom), address(end), fits) else {
        return Ok(None);
    };
    let mut module = rewrite(wasm, &shape, lowest, Some(top))?;
    CustomSection { name: GUARDED.into(), data: [].as_slice().into() }.append_to(&mut module);
    Ok(Some(module))
}

/// Adds the checks against `lowest`, and moves the stack if `top` is given.
fn rewrite(
    wasm: &[u8],
    shape: &Shape<'_>,
    lowest: u32,
    top: Option<u32>,
) -> Result<Vec<u8>, Refusal> {
    let message = if top.is_some() { MESSAGE_ENLARGED } else { MESSAGE };
    let edits = Edits {
        types: &[(&[], &[])],
        appended: vec![(count(shape.types.len()), overflow_handler(shape, message))],
        first_global: top.map(|top| ConstExpr::i32_const(top.cast_signed())),
        memory_pages: top.map(|top| u64::from(top) / PAGE_BYTES),
        ..Edits::default()
    };
    reencode(wasm, shape, &mut StackCheck { lowest, handler: count(shape.functions.len()) }, edits)
}

/// The lowest place that the stack may reach: above all data that the module is seen to have below it. None if there is no such
/// data, since then a stack that is full leaves the memory, which is the end anyway.
fn lowest(wasm: &[u8], shape: &Shape<'_>) -> Result<Option<u32>, BinaryReaderError> {
    let is_mark = |it| matches!(it, Ok(Payload::CustomSection(it)) if it.name() == GUARDED);
    if !shape.has_stack_pointer() || Parser::new(0).parse_all(wasm).any(is_mark) {
        return Ok(None);
    }
    let top = shape.global_value(STACK_POINTER)?.unwrap_or(0).cast_unsigned();
    let (mut data_end, mut is_moved) = (0, false);
    for body in &shape.code {
        let (end, moves) = addresses(body, top)?;
        data_end = data_end.max(end);
        is_moved |= moves;
    }
    for segment in shape.data() {
        let segment = segment?;
        if let DataKind::Active { offset_expr, .. } = &segment.kind
            && let Some(begin) = constant(offset_expr)?.map(i32::cast_unsigned)
            && begin < top
        {
            data_end = data_end.max(begin.saturating_add(count(segment.data.len())));
        }
    }
    Ok((is_moved && data_end > 0 && data_end < top).then_some(data_end))
}

/// The end of what a function loads from fixed places below `top`, and whether it moves the pointer.
fn addresses(body: &FunctionBody<'_>, top: u32) -> Result<(u32, bool), BinaryReaderError> {
    let (mut end, mut is_moved, mut base) = (0, false, None);
    for operator in body.get_operators_reader()? {
        let operator = operator?;
        is_moved |= matches!(operator, Operator::GlobalSet { global_index: STACK_POINTER });
        let loaded = match &operator {
            Operator::I32Load { memarg }
            | Operator::I64Load { memarg }
            | Operator::F32Load { memarg }
            | Operator::F64Load { memarg }
            | Operator::I32Load8U { memarg }
            | Operator::I32Load8S { memarg }
            | Operator::I32Load16U { memarg }
            | Operator::I32Load16S { memarg } => Some(memarg.offset),
            _ => None,
        };
        if let (Some(offset), Some(base)) = (loaded, base) {
            let at = u64::from(base) + offset;
            end = u32::try_from(at + 1).ok().filter(|at| *at < top).map_or(end, |at| at.max(end));
        }
        base = match operator {
            Operator::I32Const { value } => Some(value.cast_unsigned()),
            _ => None,
        };
    }
    Ok((end, is_moved))
}

/// Prints `message`, if the program can print, and traps. It overwrites the start of memory.
fn overflow_handler(shape: &Shape<'_>, message: &[u8; 80]) -> Function {
    let mut body = Function::new([]);
    let mut code = body.instructions();
    if let Some((write, _)) = shape.imported("fd_write") {
        let (words, _) = message.as_chunks::<8>();
        for (at, word) in (16_u64..).step_by(8).zip(words) {
            code.i32_const(0).i64_const(i64::from_le_bytes(*word)).i64_store(unaligned(at));
        }
        code.i32_const(0).i32_const(16).i32_store(unaligned(0));
        code.i32_const(0).i32_const(80).i32_store(unaligned(4));
        code.i32_const(2).i32_const(0).i32_const(1).i32_const(8).call(write).drop();
    }
    code.unreachable().end();
    body
}

/// The pass that checks each new value of the stack pointer.
struct StackCheck {
    lowest: u32,
    handler: u32,
}

impl Pass for StackCheck {
    const SCRATCH: &[(u32, ValType)] = &[(1, ValType::I32)];

    fn before(&mut self, operator: &Operator<'_>, site: Site, code: &mut InstructionSink<'_>) {
        if matches!(operator, Operator::GlobalSet { global_index: STACK_POINTER }) {
            code.local_tee(site.scratch).i32_const(self.lowest.cast_signed()).i32_lt_u();
            code.if_(BlockType::Empty).call(self.handler).end().local_get(site.scratch);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A program with data up to `data_end` below a stack that ends at 4,096.
    fn program(data: &str) -> Vec<u8> {
        wat::parse_str(format!(
            r#"(module (memory (export "memory") 1) (global (mut i32) (i32.const 4096)) {data}
            (func (export "_start") (local i64)
                (global.set 0 (i32.sub (global.get 0) (i32.const 16)))))"#
        ))
        .unwrap()
    }

    #[test]
    fn a_stack_above_data_gets_an_end() {
        let data = r#"(data (i32.const 1024) "abc")"#;
        let guarded = guard(&program(data)).unwrap().expect("it has data below its stack");
        assert!(features::validate(&guarded).is_ok());
        assert_eq!(lowest(&guarded, &shape::read(&guarded).unwrap()).unwrap(), Some(1_027));
    }

    #[test]
    fn enlarged_stack_is_not_guarded_twice() {
        let enlarged = enlarge(&program(r#"(data (i32.const 8192) "abc")"#), 4).unwrap().unwrap();
        assert_eq!(shape::read(&enlarged).unwrap().memories[0].initial, 6);
        assert_eq!(guard(&enlarged).unwrap(), None);
    }

    #[test]
    fn enlarging_needs_a_pointer_and_room() {
        let pointer = "(global (mut i32) (i32.const 4096))";
        for (memory, global) in [("1", ""), ("1 5", pointer), ("65535", pointer)] {
            let wasm = wat::parse_str(format!("(module (memory {memory}) {global})")).unwrap();
            assert_eq!(enlarge(&wasm, 4).unwrap(), None, "{memory}");
        }
    }

    #[test]
    fn a_stack_below_all_data_is_left_alone() {
        for data in ["", r#"(data (i32.const 8192) "abc")"#] {
            assert_eq!(guard(&program(data)).unwrap(), None, "{data}");
        }
        assert!(guard(b"no module").is_err());
    }
}
