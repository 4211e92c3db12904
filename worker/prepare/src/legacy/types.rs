//! Types of the blocks that conversion writes.

use std::collections::BTreeMap;

use wasm_encoder::{BlockType, Encode, SectionId, ValType};
use wasmparser::{BlockType as Given, FuncType, ValType as GivenValue};

use crate::refusal::{Location, Refusal};
use crate::shape::Shape;
use crate::splice::RawEntries;

/// Most values in all types that are added. Real modules add some dozens: only blocks with parameters need
/// a type for each pair of block and tag.
const VALUES_MAX: usize = 1 << 20;

/// What a function type begins with.
const FUNCTION: u8 = 0x60;

/// What a new block takes and leaves.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    /// The type whose parameters it has, if any.
    params: Option<u32>,
    /// The tag whose operands it leaves.
    tag: Option<u32>,
    /// Whether it leaves an exception on top.
    has_exception: bool,
}

/// The types of a module, and those that are added.
#[derive(Debug)]
pub(super) struct Types<'a> {
    shape: &'a Shape<'a>,
    added: BTreeMap<Key, u32>,
    /// What was added, encoded in the order of indices.
    bytes: Vec<u8>,
    values: usize,
}

impl<'a> Types<'a> {
    pub(super) fn new(shape: &'a Shape<'a>) -> Self {
        Self { shape, added: BTreeMap::new(), bytes: Vec::new(), values: 0 }
    }

    /// The type of a block that takes what a block of type `like` takes, and leaves the operands of `tag` and
    /// perhaps an exception.
    pub(super) fn block(
        &mut self,
        like: Given,
        tag: Option<u32>,
        has_exception: bool,
        place: &Location,
    ) -> Result<BlockType, Refusal> {
        let (params, operands) = (self.params(like), self.operands(tag));
        match (params, operands, has_exception) {
            ([], [], false) => return Ok(BlockType::Empty),
            ([], [], true) => return Ok(BlockType::Result(ValType::EXNREF)),
            ([], [one], false) => {
                if let Ok(ty) = ValType::try_from(*one) {
                    return Ok(BlockType::Result(ty));
                }
            }
            _ => {}
        }
        let params_of = match like {
            Given::FuncType(index) if !params.is_empty() => Some(index),
            _ => None,
        };
        let key = Key { params: params_of, tag, has_exception };
        if let Some(index) = self.added.get(&key) {
            return Ok(BlockType::FunctionType(*index));
        }
        self.values += params.len() + operands.len() + 1;
        if self.values > VALUES_MAX {
            return Err(Refusal::NotConvertible { place: place.clone() });
        }
        let index = self.next();
        self.added.insert(key, index);
        self.bytes.push(FUNCTION);
        encode(params, false, &mut self.bytes);
        encode(operands, has_exception, &mut self.bytes);
        Ok(BlockType::FunctionType(index))
    }

    /// The type section of `wasm` with the added types.
    pub(super) fn section(&self, wasm: &[u8]) -> RawEntries {
        RawEntries::of(wasm, SectionId::Type, self.shape.type_section.as_ref())
            .with(self.added.len(), &self.bytes)
    }

    fn next(&self) -> u32 {
        u32::try_from(self.shape.types.len() + self.added.len()).unwrap_or(u32::MAX)
    }

    fn params(&self, ty: Given) -> &'a [GivenValue] {
        match ty {
            Given::FuncType(index) => self.function(index),
            Given::Empty | Given::Type(_) => &[],
        }
    }

    fn operands(&self, tag: Option<u32>) -> &'a [GivenValue] {
        let ty = tag.and_then(|tag| self.shape.tags.get(tag as usize));
        ty.map_or(&[], |ty| self.function(*ty))
    }

    fn function(&self, index: u32) -> &'a [GivenValue] {
        self.shape.types.get(index as usize).map_or(&[], FuncType::params)
    }
}

fn encode(values: &[GivenValue], has_exception: bool, to: &mut Vec<u8>) {
    (values.len() + usize::from(has_exception)).encode(to);
    // The module is valid, so none of its types is of another proposal.
    let values = values.iter().filter_map(|ty| ValType::try_from(*ty).ok());
    values.chain(has_exception.then_some(ValType::EXNREF)).for_each(|ty| ty.encode(to));
}
