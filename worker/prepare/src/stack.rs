//! Lets a program end where its stack is full.
//!
//! Compilers keep variables whose address is taken on a stack of their own in memory, and many put it right above the program's
//! data: 64 KiB, if nobody asks for more. A function with a large array then writes over that data, and the program goes on with
//! wrong numbers. [`guard`] has it end instead, with a message that says what to do. As it is in the module, every sandbox does so.
//!
//! [`enlarge`] gives a larger stack to a program that cannot be linked again.

use std::convert::Infallible;

use wasm_encoder::reencode::{Error, Reencode, utils};
use wasm_encoder::{
    BlockType, CodeSection, ConstExpr, CustomSection, Function, FunctionSection, GlobalSection,
    MemArg, MemorySection, MemoryType, Module, TypeSection, ValType,
};
use wasmparser::{BinaryReaderError, DataKind, FunctionBody, Operator, Parser, Payload};

use crate::abi::PAGE_BYTES;
use crate::features;
use crate::refusal::{Place, Refusal};
use crate::shape::{self, Shape, malformed};

/// The global in which compilers keep the end of the stack in use.
const POINTER: u32 = 0;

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
    rewrite(wasm, &shape, lowest, None).map(|module| Some(module.finish()))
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
    let Some(memory) = shape.memories.first().filter(|_| has_pointer(&shape)) else {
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
    module.section(&CustomSection { name: GUARDED.into(), data: [].as_slice().into() });
    Ok(Some(module.finish()))
}

/// Adds the checks against `lowest`, and moves the stack if `top` is given.
fn rewrite(
    wasm: &[u8],
    shape: &Shape<'_>,
    lowest: u32,
    top: Option<u32>,
) -> Result<Module, Refusal> {
    let count = |length: usize| u32::try_from(length).unwrap_or(u32::MAX);
    let functions = count(shape.functions.len());
    let own = shape.functions_imported()..functions;
    let params =
        own.map(|index| shape.function_type(index).map_or(0, |ty| count(ty.params().len())));
    let mut guarding = Guarding {
        lowest,
        top,
        write: shape.imported("fd_write").map(|(index, _)| index),
        types: count(shape.types.len()),
        functions,
        params: params.collect::<Vec<_>>().into_iter(),
    };
    let mut module = Module::new();
    match guarding.parse_core_module(&mut module, Parser::new(0), wasm) {
        Ok(()) => Ok(module),
        Err(error) => Err(Refusal::Invalid { place: Place::at(0), message: error.to_string() }),
    }
}

fn has_pointer(shape: &Shape<'_>) -> bool {
    let first = shape.globals.first();
    first.is_some_and(|(ty, _)| ty.mutable && ty.content_type == wasmparser::ValType::I32)
}

/// The lowest place that the stack may reach: above all data that the module is seen to have below it. None if there is no such
/// data, since then a stack that is full leaves the memory, which is the end anyway.
fn lowest(wasm: &[u8], shape: &Shape<'_>) -> Result<Option<u32>, BinaryReaderError> {
    if !has_pointer(shape) {
        return Ok(None);
    }
    let (mut top, mut data_end, mut is_moved) = (0, 0, false);
    for payload in Parser::new(0).parse_all(wasm) {
        match payload? {
            Payload::CustomSection(section) if section.name() == GUARDED => return Ok(None),
            Payload::GlobalSection(globals) => {
                if let Some(first) = globals.into_iter().next().transpose()? {
                    top = constant(&first.init_expr)?.unwrap_or(0);
                }
            }
            Payload::CodeSectionEntry(body) => {
                let (end, moves) = addresses(&body, top)?;
                data_end = data_end.max(end);
                is_moved |= moves;
            }
            Payload::DataSection(segments) => {
                for segment in segments {
                    let segment = segment?;
                    let DataKind::Active { offset_expr, .. } = &segment.kind else { continue };
                    let Some(begin) = constant(offset_expr)?.filter(|begin| *begin < top) else {
                        continue;
                    };
                    let length = u32::try_from(segment.data.len()).unwrap_or(u32::MAX);
                    data_end = data_end.max(begin.saturating_add(length));
                }
            }
            _ => {}
        }
    }
    Ok((is_moved && data_end > 0 && data_end < top).then_some(data_end))
}

/// The number that a constant expression is.
fn constant(expression: &wasmparser::ConstExpr<'_>) -> Result<Option<u32>, BinaryReaderError> {
    Ok(match expression.get_operators_reader().read()? {
        Operator::I32Const { value } => Some(value.cast_unsigned()),
        _ => None,
    })
}

/// The end of what a function loads from fixed places below `top`, and whether it moves the pointer.
fn addresses(body: &FunctionBody<'_>, top: u32) -> Result<(u32, bool), BinaryReaderError> {
    let (mut end, mut is_moved, mut base) = (0, false, None);
    for operator in body.get_operators_reader()? {
        let operator = operator?;
        is_moved |= matches!(operator, Operator::GlobalSet { global_index: POINTER });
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

/// Puts a look at the stack before each move of its pointer.
struct Guarding {
    lowest: u32,
    /// The new start of the stack and end of the initial memory, if the stack moves.
    top: Option<u32>,
    /// The function by which the program prints, if it does.
    write: Option<u32>,
    types: u32,
    functions: u32,
    /// How many parameters each own function has that is still to come.
    params: std::vec::IntoIter<u32>,
}

impl Guarding {
    /// Says why, and ends the program. Its memory is not needed any more.
    fn end(&self) -> Function {
        let mut body = Function::new([]);
        let mut code = body.instructions();
        if let Some(write) = self.write {
            let message = if self.top.is_some() { MESSAGE_ENLARGED } else { MESSAGE };
            let (words, _) = message.as_chunks::<8>();
            for (at, word) in (16_u64..).step_by(8).zip(words) {
                let word = i64::from_le_bytes(*word);
                code.i32_const(0).i64_const(word).i64_store(memory(at));
            }
            code.i32_const(0).i32_const(16).i32_store(memory(0));
            code.i32_const(0).i32_const(80).i32_store(memory(4));
            code.i32_const(2).i32_const(0).i32_const(1).i32_const(8).call(write).drop();
        }
        code.unreachable().end();
        body
    }
}

impl Reencode for Guarding {
    type Error = Infallible;

    fn parse_memory_section(
        &mut self,
        memories: &mut MemorySection,
        section: wasmparser::MemorySectionReader<'_>,
    ) -> Result<(), Error> {
        for memory in section {
            let memory = self.memory_type(memory?)?;
            let minimum = self.top.map_or(memory.minimum, |top| u64::from(top) / PAGE_BYTES);
            memories.memory(MemoryType { minimum, ..memory });
        }
        Ok(())
    }

    fn parse_global(
        &mut self,
        globals: &mut GlobalSection,
        global: wasmparser::Global<'_>,
    ) -> Result<(), Error> {
        let Some(top) = self.top.filter(|_| globals.len() == POINTER) else {
            return utils::parse_global(self, globals, global);
        };
        globals.global(self.global_type(global.ty)?, &ConstExpr::i32_const(top.cast_signed()));
        Ok(())
    }

    fn parse_type_section(
        &mut self,
        types: &mut TypeSection,
        section: wasmparser::TypeSectionReader<'_>,
    ) -> Result<(), Error> {
        utils::parse_type_section(self, types, section)?;
        types.ty().function([], []);
        Ok(())
    }

    fn parse_function_section(
        &mut self,
        functions: &mut FunctionSection,
        section: wasmparser::FunctionSectionReader<'_>,
    ) -> Result<(), Error> {
        utils::parse_function_section(self, functions, section)?;
        functions.function(self.types);
        Ok(())
    }

    fn parse_code_section(
        &mut self,
        code: &mut CodeSection,
        section: wasmparser::CodeSectionReader<'_>,
    ) -> Result<(), Error> {
        utils::parse_code_section(self, code, section)?;
        code.function(&self.end());
        Ok(())
    }

    fn parse_function_body(
        &mut self,
        code: &mut CodeSection,
        body: FunctionBody<'_>,
    ) -> Result<(), Error> {
        let mut locals = Vec::new();
        let mut pointer = self.params.next().unwrap_or(0);
        for group in body.get_locals_reader()? {
            let (count, ty) = group?;
            pointer = pointer.saturating_add(count);
            locals.push((count, self.val_type(ty)?));
        }
        locals.push((1, ValType::I32));
        let mut function = Function::new(locals);
        let mut operators = body.get_operators_reader()?;
        while !operators.eof() {
            let operator = operators.read()?;
            if matches!(operator, Operator::GlobalSet { global_index: POINTER }) {
                let mut code = function.instructions();
                code.local_tee(pointer).i32_const(self.lowest.cast_signed()).i32_lt_u();
                code.if_(BlockType::Empty).call(self.functions).end().local_get(pointer);
            }
            function.instruction(&self.instruction(operator)?);
        }
        code.function(&function);
        Ok(())
    }
}

/// A place in the module's memory.
fn memory(offset: u64) -> MemArg {
    MemArg { offset, align: 0, memory_index: 0 }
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
