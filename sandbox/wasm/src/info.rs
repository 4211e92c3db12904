//! Parses a module's sections into a [`ModuleInfo`].

use wasm_encoder::Encode as _;
use wasmparser::{
    BinaryReaderError, CompositeInnerType, ConstExpr, Data, DataSectionReader, Element,
    ElementItems, ElementSectionReader, ExportSectionReader, ExternalKind, FuncType, FunctionBody,
    Global, GlobalSectionReader, GlobalType, MemoryType, Operator, Parser, Payload, TableType,
    TypeRef, TypeSectionReader, ValType,
};

use crate::abi::WASI;
use crate::refusal::{Location, Refusal};

/// The global in which compilers keep the stack pointer.
pub const STACK_POINTER: u32 = 0;

/// An import of a module.
#[derive(Debug)]
pub struct Import<'a> {
    /// The import module.
    pub module: &'a str,
    /// The name within the import module.
    pub name: &'a str,
    /// The kind and type of the imported item.
    pub ty: TypeRef,
    /// The byte offset of the entry.
    pub offset: usize,
}

/// An export of a module.
#[derive(Debug)]
pub struct Export<'a> {
    /// The export name.
    pub name: &'a str,
    /// The kind of the exported item.
    pub kind: ExternalKind,
    /// The index of the exported item.
    pub index: u32,
    /// The byte offset of the entry.
    pub offset: usize,
}

/// The declarations and function bodies of a module.
///
/// Imported memories, tables, tags and globals are not listed, because the sandbox refuses them.
#[derive(Debug, Default)]
pub struct ModuleInfo<'a> {
    /// The function types.
    pub types: Vec<FuncType>,
    /// The imports of all kinds.
    pub imports: Vec<Import<'a>>,
    /// The type index of each function, imports first.
    pub functions: Vec<u32>,
    /// The type of each memory.
    pub memories: Vec<MemoryType>,
    /// The type and byte offset of each table.
    pub tables: Vec<(TableType, usize)>,
    /// The type index of each exception tag.
    pub tags: Vec<u32>,
    /// The type and byte offset of each global.
    pub globals: Vec<(GlobalType, usize)>,
    /// The exports of all kinds.
    pub exports: Vec<Export<'a>>,
    /// The index of the start function.
    pub start_function: Option<u32>,
    /// The byte offset of the start section.
    pub start_offset: Option<usize>,
    /// The byte offset of each body in `code`, for error messages.
    pub body_offsets: Vec<usize>,
    /// The body of each defined function.
    pub code: Vec<FunctionBody<'a>>,
    /// The undecoded type section.
    pub type_section: Option<TypeSectionReader<'a>>,
    /// The undecoded global section.
    pub global_section: Option<GlobalSectionReader<'a>>,
    /// The undecoded export section.
    pub export_section: Option<ExportSectionReader<'a>>,
    element_section: Option<ElementSectionReader<'a>>,
    data_section: Option<DataSectionReader<'a>>,
}

impl<'a> ModuleInfo<'a> {
    /// Parses `wasm` without validating it.
    pub fn read(wasm: &'a [u8]) -> Result<Self, Refusal> {
        let mut info = Self::default();
        for payload in Parser::new(0).parse_all(wasm) {
            read_payload(payload?, &mut info)?;
        }
        Ok(info)
    }

    /// Parses as much as possible of a module that may be corrupt.
    pub fn read_partial(wasm: &'a [u8]) -> Self {
        let mut info = Self::default();
        for payload in Parser::new(0).parse_all(wasm).map_while(Result::ok) {
            drop(read_payload(payload, &mut info));
        }
        info
    }

    /// The index and body of each defined function.
    pub fn defined_functions(&self) -> impl Iterator<Item = (u32, &FunctionBody<'a>)> {
        (self.imported_function_count()..).zip(&self.code)
    }

    /// The defined globals with their initial values.
    pub fn defined_globals(&self) -> impl Iterator<Item = Result<Global<'a>, BinaryReaderError>> {
        self.global_section.clone().into_iter().flatten()
    }

    /// The element segments.
    pub fn elements(&self) -> impl Iterator<Item = Result<Element<'a>, BinaryReaderError>> {
        self.element_section.clone().into_iter().flatten()
    }

    /// The functions in all element segments.
    pub fn element_functions(&self) -> Result<Vec<u32>, BinaryReaderError> {
        let mut entries = Vec::new();
        for element in self.elements() {
            match element?.items {
                ElementItems::Functions(functions) => {
                    entries.extend(functions.into_iter().collect::<Result<Vec<_>, _>>()?);
                }
                ElementItems::Expressions(_, expressions) => {
                    for expression in expressions {
                        entries.extend(const_function(&expression?)?);
                    }
                }
            }
        }
        Ok(entries)
    }

    /// The data segments.
    pub fn data(&self) -> impl Iterator<Item = Result<Data<'a>, BinaryReaderError>> {
        self.data_section.clone().into_iter().flatten()
    }

    /// The initial value of global `index`, if it is an `i32` constant.
    pub fn global_value(&self, index: u32) -> Result<Option<i32>, BinaryReaderError> {
        self.defined_globals().nth(index as usize).map_or(Ok(None), |g| const_i32(&g?.init_expr))
    }

    /// Whether global [`STACK_POINTER`] exists and is a mutable `i32`.
    pub fn has_stack_pointer(&self) -> bool {
        self.globals.first().is_some_and(|(ty, _)| ty.mutable && ty.content_type == ValType::I32)
    }

    /// The type of function `index`.
    pub fn function_type(&self, index: u32) -> Option<&FuncType> {
        let type_index = *self.functions.get(index as usize)?;
        self.types.get(type_index as usize)
    }

    /// The number of imported functions.
    pub fn imported_function_count(&self) -> u32 {
        to_u32(self.imports.iter().filter(|i| matches!(i.ty, TypeRef::Func(_))).count())
    }

    /// The function index and type index of the WASI import `name`.
    pub fn wasi_import(&self, name: &str) -> Option<(u32, u32)> {
        let functions = self.imports.iter().filter_map(|import| match import.ty {
            TypeRef::Func(ty) => Some((import, ty)),
            _ => None,
        });
        let entry = (0..).zip(functions).find(|(_, (i, _))| i.module == WASI && i.name == name);
        entry.map(|(index, (_, ty))| (index, ty))
    }

    /// The number of defined functions.
    pub fn defined_function_count(&self) -> u32 {
        to_u32(self.functions.len()).saturating_sub(self.imported_function_count())
    }

    /// The start of the body of function `index`.
    pub fn function_location(&self, index: u32) -> Location {
        let defined = index.saturating_sub(self.imported_function_count()) as usize;
        Location::inside(index, self.body_offsets.get(defined).copied().unwrap_or_default())
    }

    /// The index of the item that is exported as `name`, if it has this `kind`.
    pub fn export(&self, name: &str, kind: ExternalKind) -> Option<u32> {
        self.exports.iter().find(|e| e.name == name && e.kind == kind).map(|e| e.index)
    }

    /// The index, type and byte offset of each mutable global.
    pub fn mutable_globals(&self) -> impl Iterator<Item = (u32, GlobalType, usize)> {
        (0u32..)
            .zip(&self.globals)
            .filter(|(_, (ty, _))| ty.mutable)
            .map(|(index, (ty, offset))| (index, *ty, *offset))
    }
}

/// The declarations of a function's locals.
#[derive(Debug)]
pub struct LocalDecls<'a> {
    /// The number of locals, including parameters.
    pub count: u32,
    /// The number of `(count, type)` groups.
    groups: u32,
    encoded_groups: &'a [u8],
}

impl<'a> LocalDecls<'a> {
    /// Reads the declarations of a function with `params` parameters.
    pub fn read(body: &FunctionBody<'a>, params: usize) -> Result<Self, BinaryReaderError> {
        let (mut reader, base) = (body.get_locals_reader()?, body.range().start);
        let (start, groups) = (reader.original_position() - base, reader.get_count());
        let mut count = to_u32(params);
        for _ in 0..groups {
            count = count.saturating_add(reader.read()?.0);
        }
        let encoded_groups = &body.as_bytes()[start..reader.original_position() - base];
        Ok(Self { count, groups, encoded_groups })
    }

    /// Writes the declarations, followed by the `added` groups.
    pub fn write(&self, added: &[(u32, wasm_encoder::ValType)], out: &mut Vec<u8>) {
        (self.groups + to_u32(added.len())).encode(out);
        out.extend_from_slice(self.encoded_groups);
        for (count, ty) in added {
            count.encode(out);
            ty.encode(out);
        }
    }
}

fn read_payload<'a>(
    payload: Payload<'a>,
    info: &mut ModuleInfo<'a>,
) -> Result<(), BinaryReaderError> {
    match payload {
        Payload::TypeSection(groups) => {
            info.type_section = Some(groups.clone());
            for group in groups {
                for sub_type in group?.into_types() {
                    if let CompositeInnerType::Func(ty) = sub_type.composite_type.inner {
                        info.types.push(ty);
                    }
                }
            }
        }
        Payload::ImportSection(imports) => {
            for import in imports.into_imports_with_offsets() {
                let (offset, wasmparser::Import { module, name, ty }) = import?;
                if let TypeRef::Func(index) = ty {
                    info.functions.push(index);
                }
                info.imports.push(Import { module, name, ty, offset });
            }
        }
        Payload::FunctionSection(functions) => {
            for index in functions {
                info.functions.push(index?);
            }
        }
        Payload::MemorySection(memories) => {
            for memory in memories {
                info.memories.push(memory?);
            }
        }
        Payload::TableSection(tables) => {
            for table in tables.into_iter_with_offsets() {
                let (offset, table) = table?;
                info.tables.push((table.ty, offset));
            }
        }
        Payload::TagSection(tags) => {
            for tag in tags {
                info.tags.push(tag?.func_type_idx);
            }
        }
        Payload::GlobalSection(globals) => {
            info.global_section = Some(globals.clone());
            for global in globals.into_iter_with_offsets() {
                let (offset, global) = global?;
                info.globals.push((global.ty, offset));
            }
        }
        Payload::ExportSection(exports) => {
            info.export_section = Some(exports.clone());
            for export in exports.into_iter_with_offsets() {
                let (offset, wasmparser::Export { name, kind, index }) = export?;
                info.exports.push(Export { name, kind, index, offset });
            }
        }
        Payload::StartSection { func, range } => {
            (info.start_function, info.start_offset) = (Some(func), Some(range.start));
        }
        Payload::ElementSection(elements) => info.element_section = Some(elements),
        Payload::DataSection(data) => info.data_section = Some(data),
        Payload::CodeSectionEntry(body) => {
            info.body_offsets.push(body.range().start);
            info.code.push(body);
        }
        _ => {}
    }
    Ok(())
}

/// The value of a constant expression, if it is an `i32` constant.
pub fn const_i32(expression: &ConstExpr<'_>) -> Result<Option<i32>, BinaryReaderError> {
    Ok(match expression.get_operators_reader().read()? {
        Operator::I32Const { value } => Some(value),
        _ => None,
    })
}

/// The function that a constant expression refers to, if it is a `ref.func`.
pub fn const_function(expression: &ConstExpr<'_>) -> Result<Option<u32>, BinaryReaderError> {
    Ok(match expression.get_operators_reader().read()? {
        Operator::RefFunc { function_index } => Some(function_index),
        _ => None,
    })
}

/// Converts a length to a WebAssembly count or index, saturating at `u32::MAX`.
pub fn to_u32(length: usize) -> u32 {
    u32::try_from(length).unwrap_or(u32::MAX)
}
