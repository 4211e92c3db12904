//! Creates the block types that the conversion of legacy exceptions needs.

use std::collections::BTreeMap;

use wasm_encoder::{BlockType, Encode, SectionId, ValType};
use wasmparser::{BlockType as ParsedBlockType, FuncType, ValType as ParsedValType};

use crate::info::{ModuleInfo, to_u32};
use crate::refusal::{Location, Refusal};
use crate::splice::RawEntries;

/// The maximum total number of parameters and results in added types. Real modules add a few dozen:
/// only blocks with parameters need a type for each pair of block and tag.
const VALUES_MAX: usize = 1 << 20;

/// The first byte of an encoded function type.
const FUNCTION_TYPE_TAG: u8 = 0x60;

/// Identifies the signature of an added block.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    /// The type that supplies the parameters, if there are any.
    params: Option<u32>,
    /// The tag whose operands are the results.
    tag: Option<u32>,
    /// Whether an `exnref` follows as the last result.
    has_exception: bool,
}

/// The types to append to a module's type section.
#[derive(Debug)]
pub(super) struct Types<'a> {
    pub(super) info: &'a ModuleInfo<'a>,
    added: BTreeMap<Key, u32>,
    /// The added types, encoded in index order.
    bytes: Vec<u8>,
    values: usize,
}

impl<'a> Types<'a> {
    pub(super) fn new(info: &'a ModuleInfo<'a>) -> Self {
        Self { info, added: BTreeMap::new(), bytes: Vec::new(), values: 0 }
    }

    /// Returns a block type with the parameters of `try_type`. Its results are the operands of
    /// `tag`, followed by an `exnref` if `has_exception`.
    pub(super) fn block(
        &mut self,
        try_type: ParsedBlockType,
        tag: Option<u32>,
        has_exception: bool,
        location: &Location,
    ) -> Result<BlockType, Refusal> {
        let (params, operands) = (self.params(try_type), self.operands(tag));
        match (params, operands, has_exception) {
            ([], [], false) => return Ok(BlockType::Empty),
            ([], [], true) => return Ok(BlockType::Result(ValType::EXNREF)),
            ([], [operand], false) => {
                if let Ok(ty) = ValType::try_from(*operand) {
                    return Ok(BlockType::Result(ty));
                }
            }
            _ => {}
        }
        let params_type = match try_type {
            ParsedBlockType::FuncType(index) if !params.is_empty() => Some(index),
            _ => None,
        };
        let key = Key { params: params_type, tag, has_exception };
        if let Some(index) = self.added.get(&key) {
            return Ok(BlockType::FunctionType(*index));
        }
        self.values += params.len() + operands.len() + 1;
        if self.values > VALUES_MAX {
            return Err(Refusal::NotConvertible { place: location.clone() });
        }
        let index = self.next_index();
        self.added.insert(key, index);
        self.bytes.push(FUNCTION_TYPE_TAG);
        encode(params, false, &mut self.bytes);
        encode(operands, has_exception, &mut self.bytes);
        Ok(BlockType::FunctionType(index))
    }

    /// The type section of `wasm` with the added types.
    pub(super) fn section(&self, wasm: &[u8]) -> RawEntries {
        RawEntries::copy(wasm, SectionId::Type, self.info.type_section.as_ref())
            .with_entries(self.added.len(), &self.bytes)
    }

    fn next_index(&self) -> u32 {
        to_u32(self.info.types.len() + self.added.len())
    }

    fn params(&self, ty: ParsedBlockType) -> &'a [ParsedValType] {
        match ty {
            ParsedBlockType::FuncType(index) => self.type_params(index),
            ParsedBlockType::Empty | ParsedBlockType::Type(_) => &[],
        }
    }

    fn operands(&self, tag: Option<u32>) -> &'a [ParsedValType] {
        let ty = tag.and_then(|tag| self.info.tags.get(tag as usize));
        ty.map_or(&[], |ty| self.type_params(*ty))
    }

    fn type_params(&self, index: u32) -> &'a [ParsedValType] {
        self.info.types.get(index as usize).map_or(&[], FuncType::params)
    }
}

fn encode(values: &[ParsedValType], has_exception: bool, sink: &mut Vec<u8>) {
    (values.len() + usize::from(has_exception)).encode(sink);
    // The module is valid, so every type converts.
    let values = values.iter().filter_map(|ty| ValType::try_from(*ty).ok());
    values.chain(has_exception.then_some(ValType::EXNREF)).for_each(|ty| ty.encode(sink));
}
