//! Makes a program trap on stack overflow.
//!
//! Compilers keep a shadow stack in linear memory, often directly above the program's data and only
//! 64 KiB large. An overflow then silently corrupts that data. [`guard`] adds a check that prints
//! advice and traps instead. The check is part of the module, so it works in every sandbox.
//!
//! [`enlarge`] gives a larger stack to a program that cannot be linked again.

use manyhands_wasm::abi::PAGE_BYTES;
use manyhands_wasm::features;
use manyhands_wasm::info::{ModuleInfo, STACK_POINTER, const_i32, to_u32};
use manyhands_wasm::refusal::Refusal;
use wasm_encoder::{
    BlockType, ConstExpr, CustomSection, Function, InstructionSink, Section as _, ValType,
};
use wasmparser::{BinaryReaderError, DataKind, FunctionBody, Operator, Parser, Payload};

use crate::wasm::reencode::{Edits, Pass, Site, reencode, unaligned};

/// The message that a program prints on stack overflow. Its length must be a multiple of 8.
const MESSAGE: &[u8; 80] =
    b"the stack is full: link the program with -Wl,-z,stack-size=8388608, for example\n";

/// The message for an enlarged stack, whose program cannot be linked again.
const MESSAGE_ENLARGED: &[u8; 80] =
    b"the stack is full: the program recurses too deeply, or its data nests too deep.\n";

/// The custom section that marks a module whose stack is guarded already.
const GUARD_MARKER: &str = "manyhands.stack-guard";

/// Adds a stack overflow check. Returns `None` if an overflow cannot reach any data, or the stack
/// is already guarded.
///
/// # Errors
/// A [`Refusal`] if `wasm` is not a valid module.
pub fn guard(wasm: &[u8]) -> Result<Option<Vec<u8>>, Refusal> {
    features::validate(wasm)?;
    let info = ModuleInfo::read(wasm)?;
    let Some(limit) = stack_limit(wasm, &info)? else { return Ok(None) };
    rewrite(wasm, &info, limit, None).map(Some)
}

/// Returns the module with a guarded stack of `pages` pages, appended to its initial memory.
/// `None` if it has no stack pointer, or its memory cannot grow by that much.
///
/// The program's allocator must already know where its heap ends, as in a module that was
/// pre-initialised. An allocator that claims all initial memory would overwrite the new stack.
///
/// # Errors
/// A [`Refusal`] if `wasm` is not a valid module.
pub fn enlarge(wasm: &[u8], pages: u16) -> Result<Option<Vec<u8>>, Refusal> {
    features::validate(wasm)?;
    let info = ModuleInfo::read(wasm)?;
    let Some(memory) = info.memories.first().filter(|_| info.has_stack_pointer()) else {
        return Ok(None);
    };
    // Leaf functions use memory below the pointer without moving it, so one page stays free.
    let bottom = memory.initial + 1;
    let end = bottom + u64::from(pages);
    let address = |page: u64| u32::try_from(page * PAGE_BYTES).ok();
    let fits = memory.maximum.is_none_or(|maximum| end <= maximum);
    let (Some(limit), Some(top), true) = (address(bottom), address(end), fits) else {
        return Ok(None);
    };
    let mut module = rewrite(wasm, &info, limit, Some(top))?;
    CustomSection { name: GUARD_MARKER.into(), data: [].as_slice().into() }.append_to(&mut module);
    Ok(Some(module))
}

/// Adds the checks against `limit`, and moves the stack to `top` if that is `Some`.
fn rewrite(
    wasm: &[u8],
    info: &ModuleInfo<'_>,
    limit: u32,
    top: Option<u32>,
) -> Result<Vec<u8>, Refusal> {
    let message = if top.is_some() { MESSAGE_ENLARGED } else { MESSAGE };
    let edits = Edits {
        types: &[(&[], &[])],
        appended: vec![(to_u32(info.types.len()), overflow_handler(info, message))],
        first_global: top.map(|top| ConstExpr::i32_const(top.cast_signed())),
        memory_pages: top.map(|top| u64::from(top) / PAGE_BYTES),
        ..Edits::default()
    };
    reencode(wasm, info, &mut StackCheck { limit, handler: to_u32(info.functions.len()) }, edits)
}

/// The lowest address that the stack may reach: the end of the known data below it. `None` if there
/// is no such data, because an overflow then leaves the memory and traps anyway.
fn stack_limit(wasm: &[u8], info: &ModuleInfo<'_>) -> Result<Option<u32>, BinaryReaderError> {
    let is_marker =
        |payload| matches!(payload, Ok(Payload::CustomSection(s)) if s.name() == GUARD_MARKER);
    if !info.has_stack_pointer() || Parser::new(0).parse_all(wasm).any(is_marker) {
        return Ok(None);
    }
    let top = info.global_value(STACK_POINTER)?.unwrap_or(0).cast_unsigned();
    let (mut data_end, mut moves_pointer) = (0, false);
    for body in &info.code {
        let (end, moves) = scan_function(body, top)?;
        data_end = data_end.max(end);
        moves_pointer |= moves;
    }
    for segment in info.data() {
        let segment = segment?;
        if let DataKind::Active { offset_expr, .. } = &segment.kind
            && let Some(start) = const_i32(offset_expr)?.map(i32::cast_unsigned)
            && start < top
        {
            data_end = data_end.max(start.saturating_add(to_u32(segment.data.len())));
        }
    }
    Ok((moves_pointer && data_end > 0 && data_end < top).then_some(data_end))
}

/// Returns the end of the constant addresses below `top` that a function loads from, and whether
/// the function sets the stack pointer.
fn scan_function(body: &FunctionBody<'_>, top: u32) -> Result<(u32, bool), BinaryReaderError> {
    let (mut end, mut moves_pointer, mut base) = (0, false, None);
    for operator in body.get_operators_reader()? {
        let operator = operator?;
        moves_pointer |= matches!(operator, Operator::GlobalSet { global_index: STACK_POINTER });
        let load_offset = match &operator {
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
        if let (Some(offset), Some(base)) = (load_offset, base) {
            let next = u32::try_from(u64::from(base) + offset + 1).ok();
            end = next.filter(|next| *next < top).map_or(end, |next| next.max(end));
        }
        base = match operator {
            Operator::I32Const { value } => Some(value.cast_unsigned()),
            _ => None,
        };
    }
    Ok((end, moves_pointer))
}

/// Builds a function that prints `message`, if the module imports `fd_write`, and then traps. It
/// overwrites the start of memory.
fn overflow_handler(info: &ModuleInfo<'_>, message: &[u8; 80]) -> Function {
    let mut body = Function::new([]);
    let mut code = body.instructions();
    if let Some((write, _)) = info.wasi_import("fd_write") {
        let (words, _) = message.as_chunks::<8>();
        for (address, word) in (16_u64..).step_by(8).zip(words) {
            code.i32_const(0).i64_const(i64::from_le_bytes(*word)).i64_store(unaligned(address));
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
    limit: u32,
    handler: u32,
}

impl Pass for StackCheck {
    const SCRATCH: &[(u32, ValType)] = &[(1, ValType::I32)];

    fn before(&mut self, operator: &Operator<'_>, site: Site, code: &mut InstructionSink<'_>) {
        if matches!(operator, Operator::GlobalSet { global_index: STACK_POINTER }) {
            code.local_tee(site.scratch).i32_const(self.limit.cast_signed()).i32_lt_u();
            code.if_(BlockType::Empty).call(self.handler).end().local_get(site.scratch);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A program with the data segments `data` and an initial stack pointer of 4,096.
    fn program(data: &str) -> Vec<u8> {
        wat::parse_str(format!(
            r#"(module (memory (export "memory") 1) (global (mut i32) (i32.const 4096)) {data}
            (func (export "_start") (local i64)
                (global.set 0 (i32.sub (global.get 0) (i32.const 16)))))"#
        ))
        .unwrap()
    }

    #[test]
    fn stack_above_data_is_guarded() {
        let data = r#"(data (i32.const 1024) "abc")"#;
        let guarded = guard(&program(data)).unwrap().expect("there is data below the stack");
        assert!(features::validate(&guarded).is_ok());
        let info = ModuleInfo::read(&guarded).unwrap();
        assert_eq!(stack_limit(&guarded, &info).unwrap(), Some(1_027));
    }

    #[test]
    fn enlarged_stack_is_not_guarded_twice() {
        let enlarged = enlarge(&program(r#"(data (i32.const 8192) "abc")"#), 4).unwrap().unwrap();
        assert_eq!(ModuleInfo::read(&enlarged).unwrap().memories[0].initial, 6);
        assert_eq!(guard(&enlarged).unwrap(), None);
    }

    #[test]
    fn enlarging_needs_a_stack_pointer_and_enough_memory() {
        let pointer = "(global (mut i32) (i32.const 4096))";
        for (memory, global) in [("1", ""), ("1 5", pointer), ("65535", pointer)] {
            let wasm = wat::parse_str(format!("(module (memory {memory}) {global})")).unwrap();
            assert_eq!(enlarge(&wasm, 4).unwrap(), None, "{memory}");
        }
    }

    #[test]
    fn stack_below_all_data_is_unchanged() {
        for data in ["", r#"(data (i32.const 8192) "abc")"#] {
            assert_eq!(guard(&program(data)).unwrap(), None, "{data}");
        }
        assert!(guard(b"no module").is_err());
    }
}
