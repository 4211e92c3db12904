//! What a validated module declares, in the words of its sections.

use wasmparser::{
    BinaryReaderError, CompositeInnerType, ConstExpr, Data, DataSectionReader, Element,
    ElementSectionReader, ExportSectionReader, ExternalKind, FuncType, FunctionBody, Global,
    GlobalSectionReader, GlobalType, MemoryType, Operator, Parser, Payload, TableType, TypeRef,
    TypeSectionReader, ValType,
};

use crate::abi::WASI;
use crate::refusal::{Location, Refusal};

/// The global in which compilers keep the stack pointer.
pub(crate) const STACK_POINTER: u32 = 0;

/// One import.
#[derive(Debug)]
pub(crate) struct Import<'a> {
    pub(crate) module: &'a str,
    pub(crate) name: &'a str,
    pub(crate) ty: TypeRef,
    pub(crate) offset: usize,
}

/// One export.
#[derive(Debug)]
pub(crate) struct Export<'a> {
    pub(crate) name: &'a str,
    pub(crate) kind: ExternalKind,
    pub(crate) index: u32,
    pub(crate) offset: usize,
}

/// The declarations of a module.
#[derive(Debug, Default)]
pub(crate) struct Shape<'a> {
    pub(crate) types: Vec<FuncType>,
    pub(crate) imports: Vec<Import<'a>>,
    /// Index of the type of each function, imports first.
    pub(crate) functions: Vec<u32>,
    /// Own memories; an imported one is refused earlier than anything here matters.
    pub(crate) memories: Vec<MemoryType>,
    /// Type and place of each table, imports excluded because they are refused.
    pub(crate) tables: Vec<(TableType, usize)>,
    /// Index of the type of each kind of exception, imports excluded because they are refused.
    pub(crate) tags: Vec<u32>,
    /// Type and place of each global, imports excluded because they are refused.
    pub(crate) globals: Vec<(GlobalType, usize)>,
    pub(crate) exports: Vec<Export<'a>>,
    /// Offset of the `start` section.
    pub(crate) start: Option<usize>,
    /// Where the body of each own function begins.
    pub(crate) bodies: Vec<usize>,
    pub(crate) code: Vec<FunctionBody<'a>>,
    pub(crate) type_section: Option<TypeSectionReader<'a>>,
    pub(crate) global_section: Option<GlobalSectionReader<'a>>,
    pub(crate) export_section: Option<ExportSectionReader<'a>>,
    pub(crate) element_section: Option<ElementSectionReader<'a>>,
    pub(crate) data_section: Option<DataSectionReader<'a>>,
}

impl<'a> Shape<'a> {
    /// Index and body of each own function.
    pub(crate) fn own_functions(&self) -> impl Iterator<Item = (u32, &FunctionBody<'a>)> {
        (self.functions_imported()..).zip(&self.code)
    }

    pub(crate) fn own_globals(
        &self,
    ) -> impl Iterator<Item = Result<Global<'a>, BinaryReaderError>> {
        self.global_section.clone().into_iter().flatten()
    }

    pub(crate) fn elements(&self) -> impl Iterator<Item = Result<Element<'a>, BinaryReaderError>> {
        self.element_section.clone().into_iter().flatten()
    }

    pub(crate) fn data(&self) -> impl Iterator<Item = Result<Data<'a>, BinaryReaderError>> {
        self.data_section.clone().into_iter().flatten()
    }

    /// The initial value of own global `index`, if it is an `i32` constant.
    pub(crate) fn global_value(&self, index: u32) -> Result<Option<i32>, BinaryReaderError> {
        self.own_globals().nth(index as usize).map_or(Ok(None), |it| constant(&it?.init_expr))
    }

    /// Whether the first global can be [`STACK_POINTER`].
    pub(crate) fn has_stack_pointer(&self) -> bool {
        self.globals.first().is_some_and(|(ty, _)| ty.mutable && ty.content_type == ValType::I32)
    }

    pub(crate) fn function_type(&self, index: u32) -> Option<&FuncType> {
        let type_index = *self.functions.get(index as usize)?;
        self.types.get(type_index as usize)
    }

    pub(crate) fn functions_imported(&self) -> u32 {
        count(self.imports.iter().filter(|i| matches!(i.ty, TypeRef::Func(_))).count())
    }

    /// Index and type of a function of WASI, if the module imports it.
    pub(crate) fn imported(&self, name: &str) -> Option<(u32, u32)> {
        let functions = self.imports.iter().filter_map(|import| match import.ty {
            TypeRef::Func(ty) => Some((import, ty)),
            _ => None,
        });
        let found = (0..).zip(functions).find(|(_, (it, _))| it.module == WASI && it.name == name);
        found.map(|(index, (_, ty))| (index, ty))
    }

    pub(crate) fn functions_defined(&self) -> u32 {
        count(self.functions.len()).saturating_sub(self.functions_imported())
    }

    /// Where the body of function `index` begins.
    pub(crate) fn location_of(&self, index: u32) -> Location {
        let own = index.saturating_sub(self.functions_imported()) as usize;
        Location::inside(index, self.bodies.get(own).copied().unwrap_or_default())
    }

    pub(crate) fn export(&self, name: &str, kind: ExternalKind) -> Option<u32> {
        self.exports.iter().find(|e| e.name == name && e.kind == kind).map(|e| e.index)
    }

    /// Index, type and place of each mutable global.
    pub(crate) fn mutable_globals(&self) -> impl Iterator<Item = (u32, GlobalType, usize)> {
        (0u32..)
            .zip(&self.globals)
            .filter(|(_, (ty, _))| ty.mutable)
            .map(|(index, (ty, offset))| (index, *ty, *offset))
    }
}

/// Reads the declarations of `wasm`, which the validator has accepted.
pub(crate) fn read(wasm: &[u8]) -> Result<Shape<'_>, Refusal> {
    let mut shape = Shape::default();
    for payload in Parser::new(0).parse_all(wasm) {
        let payload = payload.map_err(|e| malformed(&e))?;
        read_payload(payload, &mut shape).map_err(|e| malformed(&e))?;
    }
    Ok(shape)
}

/// Reads as much as can be decoded of a module that may be damaged.
pub(crate) fn read_partial(wasm: &[u8]) -> Shape<'_> {
    let mut shape = Shape::default();
    for payload in Parser::new(0).parse_all(wasm).map_while(Result::ok) {
        drop(read_payload(payload, &mut shape));
    }
    shape
}

fn read_payload<'a>(payload: Payload<'a>, shape: &mut Shape<'a>) -> Result<(), BinaryReaderError> {
    match payload {
        Payload::TypeSection(groups) => {
            shape.type_section = Some(groups.clone());
            for group in groups {
                for sub_type in group?.into_types() {
                    if let CompositeInnerType::Func(ty) = sub_type.composite_type.inner {
                        shape.types.push(ty);
                    }
                }
            }
        }
        Payload::ImportSection(imports) => {
            for import in imports.into_imports_with_offsets() {
                let (offset, wasmparser::Import { module, name, ty }) = import?;
                if let TypeRef::Func(index) = ty {
                    shape.functions.push(index);
                }
                shape.imports.push(Import { module, name, ty, offset });
            }
        }
        Payload::FunctionSection(functions) => {
            for index in functions {
                shape.functions.push(index?);
            }
        }
        Payload::MemorySection(memories) => {
            for memory in memories {
                shape.memories.push(memory?);
            }
        }
        Payload::TableSection(tables) => {
            for table in tables.into_iter_with_offsets() {
                let (offset, table) = table?;
                shape.tables.push((table.ty, offset));
            }
        }
        Payload::TagSection(tags) => {
            for tag in tags {
                shape.tags.push(tag?.func_type_idx);
            }
        }
        Payload::GlobalSection(globals) => {
            shape.global_section = Some(globals.clone());
            for global in globals.into_iter_with_offsets() {
                let (offset, global) = global?;
                shape.globals.push((global.ty, offset));
            }
        }
        Payload::ExportSection(exports) => {
            shape.export_section = Some(exports.clone());
            for export in exports.into_iter_with_offsets() {
                let (offset, wasmparser::Export { name, kind, index }) = export?;
                shape.exports.push(Export { name, kind, index, offset });
            }
        }
        Payload::StartSection { range, .. } => shape.start = Some(range.start),
        Payload::ElementSection(elements) => shape.element_section = Some(elements),
        Payload::DataSection(data) => shape.data_section = Some(data),
        Payload::CodeSectionEntry(body) => {
            shape.bodies.push(body.range().start);
            shape.code.push(body);
        }
        _ => {}
    }
    Ok(())
}

/// The value of a constant expression, if it is an `i32` constant.
pub(crate) fn constant(expression: &ConstExpr<'_>) -> Result<Option<i32>, BinaryReaderError> {
    Ok(match expression.get_operators_reader().read()? {
        Operator::I32Const { value } => Some(value),
        _ => None,
    })
}

/// A length as WebAssembly counts it.
pub(crate) fn count(length: usize) -> u32 {
    u32::try_from(length).unwrap_or(u32::MAX)
}

/// A module that the validator took but that cannot be read again: said rather than assumed away.
pub(crate) fn malformed(error: &BinaryReaderError) -> Refusal {
    let place = Location::at(error.offset());
    Refusal::Invalid { place, message: error.message().to_owned() }
}
