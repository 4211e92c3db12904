//! The declarations of a module that the translation needs.

use std::collections::BTreeMap;

use manyhands_wasm::abi;
use manyhands_wasm::info::{ModuleInfo, const_function, const_i32, to_u32};
use manyhands_wasm::internal::Throwers;
use wasmparser::{
    ElementItems, ElementKind, ExternalKind, FuncType, FunctionBody, Operator, ValType,
};

use crate::context::VALUES_MAX;
use crate::error::{Result, Unsupported};

/// Each call into wasmtime copies all mutable globals twice. Compilers use fewer than ten.
const MUTABLE_GLOBALS_MAX: usize = 64;

/// Compilers throw one pointer.
const PAYLOAD_WORDS_MAX: usize = 8;

/// A call from optimised code into wasmtime.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Exit {
    /// Calls an import, or a function that was not translated.
    Call(u32),
    /// Calls a table entry that was not translated, or traps. Its index is the last argument.
    CallIndirect {
        type_index: u32,
        table_index: u32,
    },
    MemoryGrow,
}

impl Exit {
    pub(crate) const fn operator(self) -> Operator<'static> {
        match self {
            Self::Call(function_index) => Operator::Call { function_index },
            Self::CallIndirect { type_index, table_index } => {
                Operator::CallIndirect { type_index, table_index }
            }
            Self::MemoryGrow => Operator::MemoryGrow { mem: 0 },
        }
    }
}

/// Where a global's value comes from.
#[derive(Debug)]
pub(crate) enum Global<'a> {
    /// The position among the context's values.
    Mutable(usize, ValType),
    /// The instruction that pushes it.
    Constant(Operator<'a>),
}

#[derive(Debug)]
pub(crate) struct Module<'a> {
    pub(crate) info: ModuleInfo<'a>,
    pub(crate) entry: u32,
    pub(crate) globals: Vec<Global<'a>>,
    pub(crate) throwers: Throwers,
    /// The index and type of the globals that cross to wasmtime and back. The mutable ones come
    /// first. The bridge adds the others, for the pending exception.
    pub(crate) shared: Vec<(u32, ValType)>,
    /// The words of an exception: its tag plus one, and the payload. Zero without tags.
    pub(crate) exception_words: usize,
    /// For each type, the index of the first that equals it.
    first_equal_types: Vec<u32>,
    imported_functions: u32,
}

impl<'a> Module<'a> {
    pub(crate) fn read(wasm: &'a [u8]) -> Result<Self> {
        let info = ModuleInfo::read(wasm)?;
        let entry = info.export(abi::ENTRY_STEP, ExternalKind::Func);
        let entry = entry.ok_or(Unsupported::Feature("programs without checkpoints"))?;
        let (mut globals, mut shared) = (Vec::new(), Vec::new());
        for (index, global) in (0..).zip(info.defined_globals()) {
            let wasmparser::Global { ty, init_expr } = global?;
            if ty.mutable {
                globals.push(Global::Mutable(shared.len(), ty.content_type));
                shared.push((index, ty.content_type));
            } else {
                globals.push(Global::Constant(init_expr.get_operators_reader().read()?));
            }
        }
        if shared.len() > MUTABLE_GLOBALS_MAX {
            return Err(Unsupported::Feature("so many mutable globals"));
        }
        let exception_words = exception_words(&info)?;
        shared.extend((to_u32(globals.len())..).take(exception_words).map(|it| (it, ValType::I64)));
        let mut first = BTreeMap::new();
        let first_equal_types =
            (0..).zip(&info.types).map(|(index, ty)| *first.entry(ty).or_insert(index)).collect();
        Ok(Self {
            throwers: Throwers::analyse(&info, None)?,
            imported_functions: info.imported_function_count(),
            info,
            entry,
            globals,
            shared,
            exception_words,
            first_equal_types,
        })
    }

    /// `None` for an import, or an index that is out of range.
    pub(crate) fn body(&self, function: u32) -> Option<&FunctionBody<'a>> {
        self.info.code.get(function.checked_sub(self.imported_functions)? as usize)
    }

    /// The same number for all types that `call_indirect` considers equal.
    pub(crate) fn type_id(&self, type_index: u32) -> u32 {
        self.first_equal_types[type_index as usize]
    }

    pub(crate) fn function_type(&self, function: u32) -> &FuncType {
        &self.info.types[self.info.functions[function as usize] as usize]
    }

    pub(crate) fn payload(&self, tag: u32) -> &[ValType] {
        self.info.types[self.info.tags[tag as usize] as usize].params()
    }

    /// The position of the pending exception's first word among the context's values.
    pub(crate) fn exception_position(&self) -> usize {
        self.shared.len() - self.exception_words
    }

    /// The parameters and results of an exit, which must fit into the context.
    pub(crate) fn exit_type(&self, exit: Exit) -> Result<FuncType> {
        let ty = match exit {
            Exit::Call(function) => self.function_type(function).clone(),
            Exit::CallIndirect { type_index, .. } => {
                let ty = &self.info.types[type_index as usize];
                FuncType::new([ty.params(), &[ValType::I32]].concat(), ty.results().to_vec())
            }
            Exit::MemoryGrow => FuncType::new([ValType::I32], [ValType::I32]),
        };
        if ty.params().iter().chain(ty.results()).any(ValType::is_reference_type) {
            return Err(Unsupported::Feature("references as arguments or results"));
        }
        if self.shared.len() + ty.params().len().max(ty.results().len()) > VALUES_MAX {
            return Err(Unsupported::Feature("so many arguments or results"));
        }
        Ok(ty)
    }

    /// The functions in the first table, by their position. A step program never changes it.
    pub(crate) fn table(&self) -> Result<BTreeMap<u32, u32>> {
        let mut table = BTreeMap::new();
        for element in self.info.elements() {
            let wasmparser::Element { kind, items, .. } = element?;
            let ElementKind::Active { table_index: None | Some(0), offset_expr } = kind else {
                continue;
            };
            let start = const_i32(&offset_expr)?.ok_or(Unsupported::Feature("this table"))?;
            let functions: wasmparser::Result<Vec<Option<u32>>> = match items {
                ElementItems::Functions(all) => all.into_iter().map(|it| it.map(Some)).collect(),
                ElementItems::Expressions(_, all) => {
                    all.into_iter().map(|it| const_function(&it?)).collect()
                }
            };
            for (position, function) in (start.cast_unsigned()..=u32::MAX).zip(functions?) {
                match function {
                    Some(function) => table.insert(position, function),
                    None => table.remove(&position),
                };
            }
        }
        // A module with a segment beyond its table cannot be instantiated.
        table.retain(|position, _| u64::from(*position) < abi::TABLE_ENTRIES_MAX);
        Ok(table)
    }
}

fn exception_words(info: &ModuleInfo<'_>) -> Result<usize> {
    let payloads = || info.tags.iter().map(|ty| info.types[*ty as usize].params());
    let is_word = |ty: &ValType| !matches!(ty, ValType::V128 | ValType::Ref(_));
    if payloads().any(|it| it.len() > PAYLOAD_WORDS_MAX || !it.iter().all(is_word)) {
        return Err(Unsupported::Feature("exceptions that hold more than a few numbers"));
    }
    Ok(payloads().map(|it| 1 + it.len()).max().unwrap_or(0))
}
