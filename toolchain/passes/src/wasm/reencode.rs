//! Decodes a module and encodes it again, with the changes of one [`Pass`].
//!
//! Every reference to a function is rewritten, so a pass may add and remove imports.

use std::convert::Infallible;

use manyhands_wasm::abi::WASI;
use manyhands_wasm::info::{ModuleInfo, to_u32};
use manyhands_wasm::refusal::Refusal;
use wasm_encoder::reencode::{Error, Reencode, utils};
use wasm_encoder::{
    CodeSection, ConstExpr, DataSection, ElementSection, Elements, EntityType, ExportSection,
    Function, FunctionSection, GlobalSection, GlobalType, ImportSection, InstructionSink, MemArg,
    MemorySection, MemoryType, Module, NameSection, SectionId, TableType, TypeSection, ValType,
};
use wasmparser::{FunctionBody, Name, Operator, Parser};

/// A pass's changes to the existing imports and code. The defaults change nothing.
pub(crate) trait Pass {
    /// Locals added to every existing function.
    const SCRATCH: &[(u32, ValType)] = &[];

    /// The new index for references to function `index`.
    fn function_index(&self, index: u32) -> u32 {
        index
    }

    /// Whether to keep an import.
    fn keeps_import(&self, _module: &str, _name: &str) -> bool {
        true
    }

    /// Replaces the instructions of a function.
    fn rewrite<'a>(&self, code: Vec<Operator<'a>>) -> Vec<Operator<'a>> {
        code
    }

    /// Inserts instructions before `operator`, whose indices are still the old ones.
    fn before(&mut self, _operator: &Operator<'_>, _site: Site, _code: &mut InstructionSink<'_>) {}
}

/// The function that is being re-encoded.
#[derive(Clone, Copy)]
pub(crate) struct Site {
    /// The function's index in the input module.
    pub(crate) function: u32,
    /// The index of the first [`Pass::SCRATCH`] local.
    pub(crate) scratch: u32,
}

/// A pass's additions and replacements. All indices refer to the output module.
#[derive(Default)]
pub(crate) struct Edits {
    /// Parameters and results of types to append.
    pub(crate) types: &'static [(&'static [ValType], &'static [ValType])],
    /// Name and type of a WASI import to append.
    pub(crate) import: Option<(&'static str, u32)>,
    /// Types and bodies of functions to insert before the defined functions.
    pub(crate) prepended: Vec<(u32, Function)>,
    /// Types and bodies of functions to append.
    pub(crate) appended: Vec<(u32, Function)>,
    /// Indices and names of appended functions, if the module has function names.
    pub(crate) names: Vec<(u32, &'static str)>,
    /// A global to append.
    pub(crate) global: Option<(GlobalType, ConstExpr)>,
    /// A new initial value for the first global.
    pub(crate) first_global: Option<ConstExpr>,
    /// A new initial size for the memory.
    pub(crate) memory_pages: Option<u64>,
    /// Functions to append to the table, if the module has an element section.
    pub(crate) table_entries: Vec<u32>,
    /// The address and bytes of a segment to append, if the module has a data section.
    pub(crate) data: Option<(u32, Vec<u8>)>,
    /// A replacement for all exports.
    pub(crate) exports: Option<ExportSection>,
    pub(crate) drops_custom_sections: bool,
}

/// Re-encodes `wasm` with the changes of `pass` and `edits`.
pub(crate) fn reencode(
    wasm: &[u8],
    info: &ModuleInfo<'_>,
    pass: &mut impl Pass,
    edits: Edits,
) -> Result<Vec<u8>, Refusal> {
    let mut module = Module::new();
    let mut encoder = Encoder { info, pass, edits, function: info.imported_function_count() };
    encoder.parse_core_module(&mut module, Parser::new(0), wasm)?;
    Ok(module.finish())
}

/// An unaligned access to the module's memory.
pub(crate) const fn unaligned(offset: u64) -> MemArg {
    MemArg { offset, align: 0, memory_index: 0 }
}

/// Returns an empty function with the locals of `body` followed by `scratch`, and the index of the
/// first scratch local.
pub(crate) fn function_with_scratch(
    body: &FunctionBody<'_>,
    params: usize,
    scratch: &[(u32, ValType)],
) -> Result<(Function, u32), Error> {
    let (mut locals, mut first) = (Vec::new(), to_u32(params));
    for group in body.get_locals_reader()? {
        let (count, ty) = group?;
        first = first.saturating_add(count);
        locals.push((count, ty.try_into()?));
    }
    locals.extend(scratch);
    Ok((Function::new(locals), first))
}

struct Encoder<'a, P> {
    info: &'a ModuleInfo<'a>,
    pass: &'a mut P,
    edits: Edits,
    /// The input index of the next function body.
    function: u32,
}

impl<P: Pass> Reencode for Encoder<'_, P> {
    type Error = Infallible;

    fn function_index(&mut self, index: u32) -> Result<u32, Error> {
        Ok(self.pass.function_index(index))
    }

    fn parse_custom_section(
        &mut self,
        module: &mut Module,
        section: wasmparser::CustomSectionReader<'_>,
    ) -> Result<(), Error> {
        if self.edits.drops_custom_sections {
            return Ok(());
        }
        utils::parse_custom_section(self, module, section)
    }

    fn parse_custom_name_subsection(
        &mut self,
        names: &mut NameSection,
        section: Name<'_>,
    ) -> Result<(), Error> {
        let Name::Function(functions) = section else {
            return utils::parse_custom_name_subsection(self, names, section);
        };
        let mut map = utils::name_map(functions, |index| self.function_index(index))?;
        self.edits.names.iter().for_each(|(index, name)| map.append(*index, name));
        names.functions(&map);
        Ok(())
    }

    fn parse_type_section(
        &mut self,
        types: &mut TypeSection,
        section: wasmparser::TypeSectionReader<'_>,
    ) -> Result<(), Error> {
        utils::parse_type_section(self, types, section)?;
        for (params, results) in self.edits.types {
            types.ty().function(params.iter().copied(), results.iter().copied());
        }
        Ok(())
    }

    fn parse_import_section(
        &mut self,
        imports: &mut ImportSection,
        section: wasmparser::ImportSectionReader<'_>,
    ) -> Result<(), Error> {
        for import in section.into_imports() {
            let import = import?;
            if self.pass.keeps_import(import.module, import.name) {
                self.parse_import(imports, import)?;
            }
        }
        if let Some((name, ty)) = self.edits.import {
            imports.import(WASI, name, EntityType::Function(ty));
        }
        Ok(())
    }

    fn parse_function_section(
        &mut self,
        functions: &mut FunctionSection,
        section: wasmparser::FunctionSectionReader<'_>,
    ) -> Result<(), Error> {
        self.edits.prepended.iter().for_each(|(ty, _)| _ = functions.function(*ty));
        utils::parse_function_section(self, functions, section)?;
        self.edits.appended.iter().for_each(|(ty, _)| _ = functions.function(*ty));
        Ok(())
    }

    fn parse_memory_section(
        &mut self,
        memories: &mut MemorySection,
        section: wasmparser::MemorySectionReader<'_>,
    ) -> Result<(), Error> {
        for memory in section {
            let memory = self.memory_type(memory?)?;
            let minimum = self.edits.memory_pages.unwrap_or(memory.minimum);
            memories.memory(MemoryType { minimum, ..memory });
        }
        Ok(())
    }

    fn table_type(&mut self, table: wasmparser::TableType) -> Result<TableType, Error> {
        let (table, added) =
            (utils::table_type(self, table)?, self.edits.table_entries.len() as u64);
        let (minimum, maximum) = (table.minimum + added, table.maximum.map(|it| it + added));
        Ok(TableType { minimum, maximum, ..table })
    }

    fn parse_element_section(
        &mut self,
        elements: &mut ElementSection,
        section: wasmparser::ElementSectionReader<'_>,
    ) -> Result<(), Error> {
        utils::parse_element_section(self, elements, section)?;
        if let ([(table, _)], entries @ [_, ..]) =
            (&self.info.tables[..], &self.edits.table_entries[..])
        {
            let end = ConstExpr::i32_const(i32::try_from(table.initial).unwrap_or(-1));
            elements.active(None, &end, Elements::Functions(entries.into()));
        }
        Ok(())
    }

    fn data_count(&mut self, count: u32) -> Result<u32, Error> {
        Ok(count + u32::from(self.edits.data.is_some()))
    }

    fn parse_data_section(
        &mut self,
        data: &mut DataSection,
        section: wasmparser::DataSectionReader<'_>,
    ) -> Result<(), Error> {
        utils::parse_data_section(self, data, section)?;
        if let Some((address, bytes)) = self.edits.data.take() {
            data.active(0, &ConstExpr::i32_const(address.cast_signed()), bytes);
        }
        Ok(())
    }

    fn parse_global_section(
        &mut self,
        globals: &mut GlobalSection,
        section: wasmparser::GlobalSectionReader<'_>,
    ) -> Result<(), Error> {
        for global in section {
            let global = global?;
            match self.edits.first_global.take() {
                Some(value) => _ = globals.global(self.global_type(global.ty)?, &value),
                None => self.parse_global(globals, global)?,
            }
        }
        if let Some((ty, value)) = self.edits.global.take() {
            globals.global(ty, &value);
        }
        Ok(())
    }

    /// Inserts a global section if the module has none and the pass adds a global.
    fn intersperse_section_hook(
        &mut self,
        module: &mut Module,
        _after: Option<SectionId>,
        before: Option<SectionId>,
    ) -> Result<(), Error> {
        use SectionId::{Code, Data, DataCount, Element, Export, Start};

        let is_past_globals =
            matches!(before, None | Some(Export | Start | Element | DataCount | Code | Data));
        if let Some((ty, value)) = self.edits.global.take_if(|_| is_past_globals) {
            module.section(GlobalSection::new().global(ty, &value));
        }
        Ok(())
    }

    fn parse_export_section(
        &mut self,
        exports: &mut ExportSection,
        section: wasmparser::ExportSectionReader<'_>,
    ) -> Result<(), Error> {
        match self.edits.exports.take() {
            Some(replacement) => *exports = replacement,
            None => utils::parse_export_section(self, exports, section)?,
        }
        Ok(())
    }

    fn parse_code_section(
        &mut self,
        code: &mut CodeSection,
        section: wasmparser::CodeSectionReader<'_>,
    ) -> Result<(), Error> {
        self.edits.prepended.iter().for_each(|(_, body)| _ = code.function(body));
        utils::parse_code_section(self, code, section)?;
        self.edits.appended.iter().for_each(|(_, body)| _ = code.function(body));
        Ok(())
    }

    fn parse_function_body(
        &mut self,
        code: &mut CodeSection,
        body: FunctionBody<'_>,
    ) -> Result<(), Error> {
        let params = self.info.function_type(self.function).map_or(0, |ty| ty.params().len());
        let (mut function, scratch) = function_with_scratch(&body, params, P::SCRATCH)?;
        let site = Site { function: self.function, scratch };
        let operators = body.get_operators_reader()?.into_iter().collect::<Result<_, _>>()?;
        for operator in self.pass.rewrite(operators) {
            self.pass.before(&operator, site, &mut function.instructions());
            function.instruction(&self.instruction(operator)?);
        }
        code.function(&function);
        self.function += 1;
        Ok(())
    }
}
