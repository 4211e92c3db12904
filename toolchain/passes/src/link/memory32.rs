//! Lowers a linked wasm64 module to a 32-bit memory and 32-bit tables.
//!
//! Programs keep their 64-bit pointers and type sizes, but run on any worker, and without the
//! bounds checks that a 64-bit memory needs. An address loses its upper half where it is used, so a
//! wild pointer above 4 GiB may alias valid memory instead of trapping. A module that exports
//! [`BAD_ADDRESS`] gets a check for that. Everything else behaves as before.

mod code;

use std::convert::Infallible;

use manyhands_wasm::abi::PAGE_BYTES;
use manyhands_wasm::info::{ModuleInfo, STACK_POINTER};
use manyhands_wasm::refusal::Refusal;
use wasm_encoder::reencode::{Error, Reencode, RoundtripReencoder, utils};
use wasm_encoder::{
    CodeSection, ConstExpr, DataSection, ElementSection, ExportSection, GlobalSection, GlobalType,
    MemoryType, Module, TableType, ValType,
};
use wasmparser::{
    DataKind, ElementKind, ExternalKind, FuncToValidate, FunctionBody, Operator, Parser, TypeRef,
    ValidPayload, Validator, ValidatorResources, WasmFeatures,
};

use self::code::Context;
pub use crate::ir::markers::CALLED_POINTER;
use crate::link::lines::is_dwarf;

/// The export of the sanitizer's handler, which takes the address and does not return.
pub const BAD_ADDRESS: &str = "manyhands_bad_address";

pub(crate) const PAGES_MAX: u64 = (1 << 32) / PAGE_BYTES;

/// Returns the lowered module, or `None` if `wasm` defines no 64-bit memory.
///
/// The linker's globals hold addresses, and become `i32` too: the stack pointer, and all exported
/// ones. The other passes rely on that.
///
/// # Errors
/// A [`Refusal`] if `wasm` is invalid, or does not fit into 4 GiB.
pub fn lower(wasm: &[u8]) -> Result<Option<Vec<u8>>, Refusal> {
    let info = ModuleInfo::read(wasm)?;
    // Workers refuse a module that imports anything but functions.
    let imports_functions = info.imports.iter().all(|it| matches!(it.ty, TypeRef::Func(_)));
    if !imports_functions || !info.memories.iter().any(|memory| memory.memory64) {
        return Ok(None);
    }
    if let Some(memory) = info.memories.iter().find(|memory| memory.initial > PAGES_MAX) {
        let mib = memory.initial.saturating_mul(PAGE_BYTES) >> 20;
        let message = format!(
            "the program's static variables and stack need {mib} MiB, but a program can use only \
             4 GiB; make its largest arrays smaller"
        );
        return Err(Refusal::NoRoom { message });
    }
    let context = Context {
        info: &info,
        address_globals: address_globals(&info),
        bad_address: info.export(BAD_ADDRESS, ExternalKind::Func),
        called_pointer: exported_address(&info, CALLED_POINTER),
    };
    let mut lowering = Lowering { context, validators: validators(wasm)?.into_iter(), global: 0 };
    let mut module = Module::new();
    match lowering.parse_core_module(&mut module, Parser::new(0), wasm) {
        Ok(()) => Ok(Some(module.finish())),
        Err(Error::ParseError(error)) => Err(error.into()),
        Err(error) => Err(error.into()),
    }
}

fn exported_address(info: &ModuleInfo<'_>, name: &str) -> Option<u64> {
    let global = info.defined_globals().nth(info.export(name, ExternalKind::Global)? as usize)?;
    match global.ok()?.init_expr.get_operators_reader().read().ok()? {
        Operator::I64Const { value } => Some(value.cast_unsigned()),
        _ => None,
    }
}

fn address_globals(info: &ModuleInfo<'_>) -> Vec<u32> {
    let ty = |index: u32| info.globals.get(index as usize).map(|(ty, _)| ty);
    let exports = info.exports.iter().filter(|export| export.kind == ExternalKind::Global);
    let pointer = ty(STACK_POINTER).filter(|ty| ty.mutable).map(|_| STACK_POINTER);
    let is_wide =
        |index: &u32| ty(*index).is_some_and(|ty| ty.content_type == wasmparser::ValType::I64);
    exports.map(|export| export.index).chain(pointer).filter(is_wide).collect()
}

/// Validates everything but the code, and returns a validator for each function.
fn validators(wasm: &[u8]) -> Result<Vec<FuncToValidate<ValidatorResources>>, Refusal> {
    let (mut validator, mut functions) =
        (Validator::new_with_features(WasmFeatures::all()), vec![]);
    for payload in Parser::new(0).parse_all(wasm) {
        if let ValidPayload::Func(function, _) = validator.payload(&payload?)? {
            functions.push(function);
        }
    }
    Ok(functions)
}

/// The 32-bit form of an offset or address. One that does not fit stays out of bounds.
fn narrow_constant(expression: wasmparser::ConstExpr<'_>) -> Result<ConstExpr, Error> {
    let mut operators = expression.get_operators_reader();
    if let (Operator::I64Const { value }, Operator::End) = (operators.read()?, operators.read()?) {
        return Ok(ConstExpr::i32_const(u32::try_from(value).unwrap_or(u32::MAX).cast_signed()));
    }
    RoundtripReencoder.const_expr(expression)
}

struct Lowering<'a> {
    context: Context<'a>,
    /// One for each remaining function body.
    validators: std::vec::IntoIter<FuncToValidate<ValidatorResources>>,
    /// The index of the next global.
    global: u32,
}

impl Reencode for Lowering<'_> {
    type Error = Infallible;

    fn memory_type(&mut self, memory: wasmparser::MemoryType) -> Result<MemoryType, Error> {
        let maximum = memory.maximum.map(|pages| pages.min(PAGES_MAX));
        Ok(MemoryType { memory64: false, maximum, ..utils::memory_type(self, memory) })
    }

    fn table_type(&mut self, table: wasmparser::TableType) -> Result<TableType, Error> {
        let maximum = table.maximum.map(|entries| entries.min(u32::MAX.into()));
        Ok(TableType { table64: false, maximum, ..utils::table_type(self, table)? })
    }

    fn parse_global(
        &mut self,
        globals: &mut GlobalSection,
        global: wasmparser::Global<'_>,
    ) -> Result<(), Error> {
        self.global += 1;
        if !self.context.address_globals.contains(&(self.global - 1)) {
            return utils::parse_global(self, globals, global);
        }
        let ty = GlobalType { val_type: ValType::I32, ..self.global_type(global.ty)? };
        globals.global(ty, &narrow_constant(global.init_expr)?);
        Ok(())
    }

    fn parse_export(
        &mut self,
        exports: &mut ExportSection,
        export: wasmparser::Export<'_>,
    ) -> Result<(), Error> {
        let is_ours = matches!(export.name, BAD_ADDRESS | CALLED_POINTER);
        if is_ours { Ok(()) } else { utils::parse_export(self, exports, export) }
    }

    fn parse_element(
        &mut self,
        elements: &mut ElementSection,
        element: wasmparser::Element<'_>,
    ) -> Result<(), Error> {
        let ElementKind::Active { table_index, offset_expr } = element.kind else {
            return utils::parse_element(self, elements, element);
        };
        let items = self.element_items(element.items)?;
        elements.active(table_index, &narrow_constant(offset_expr)?, items);
        Ok(())
    }

    fn parse_data(
        &mut self,
        data: &mut DataSection,
        segment: wasmparser::Data<'_>,
    ) -> Result<(), Error> {
        let DataKind::Active { memory_index, offset_expr } = segment.kind else {
            return utils::parse_data(self, data, segment);
        };
        data.active(memory_index, &narrow_constant(offset_expr)?, segment.data.iter().copied());
        Ok(())
    }

    fn parse_function_body(
        &mut self,
        code: &mut CodeSection,
        body: FunctionBody<'_>,
    ) -> Result<(), Error> {
        let validator = self.validators.next().ok_or(Error::InvalidCodeSectionSize)?;
        code.function(&code::lower(&self.context, validator, &body)?);
        Ok(())
    }

    fn parse_custom_section(
        &mut self,
        module: &mut Module,
        section: wasmparser::CustomSectionReader<'_>,
    ) -> Result<(), Error> {
        if !is_dwarf(&section) {
            module.section(&self.custom_section(section)?);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lowered(text: &str) -> Result<Option<Vec<u8>>, Refusal> {
        lower(&wat::parse_str(format!("(module {text})")).unwrap())
    }

    fn module(text: &str) -> Result<Option<Vec<u8>>, Refusal> {
        Ok(Some(wat::parse_str(format!("(module {text})")).unwrap()))
    }

    #[test]
    fn module_with_a_32_bit_memory_is_unchanged() {
        assert_eq!(lowered("(memory 1)"), Ok(None));
    }

    #[test]
    fn module_with_an_imported_table_is_left_to_be_refused() {
        let text = r#"(import "a" "b" (table i64 1 funcref)) (memory i64 1)
            (func (drop (table.size)))"#;
        assert_eq!(lowered(text), Ok(None));
    }

    #[test]
    fn stack_pointer_and_exported_addresses_become_32_bit() {
        let globals = |ty: &str| {
            format!(
                r#"(global (mut {ty}) ({ty}.const 3000000000)) (global (mut i64) (i64.const -1))
                (global (export "address") {ty} ({ty}.const 8)) (data ({ty}.const 8) "a")"#
            )
        };
        let wide = format!("(memory i64 1 100000) {}", globals("i64"));
        assert_eq!(lowered(&wide), module(&format!("(memory 1 65536) {}", globals("i32"))));
    }

    #[test]
    fn static_data_above_4_gib_is_refused() {
        assert!(lowered("(memory i64 65536)").is_ok());
        let message = lowered("(memory i64 80000)").unwrap_err().to_string();
        assert!(message.contains("need 5000 MiB"), "{message}");
    }

    #[test]
    fn invalid_code_is_refused() {
        let refusal = lowered("(memory i64 1) (func (drop (i32.load (i32.const 0))))");
        assert!(matches!(refusal, Err(Refusal::Invalid { .. })), "{refusal:?}");
    }
}
