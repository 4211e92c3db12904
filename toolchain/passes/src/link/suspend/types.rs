//! Collects the function and block types that the suspend pass adds to a module.

use std::collections::BTreeMap;

use manyhands_wasm::info::to_u32;
use manyhands_wasm::splice::RawEntries;
use wasm_encoder::{BlockType, Encode as _, ValType};

/// The added types, without duplicates.
pub(super) struct Types {
    first: u32,
    added: BTreeMap<(Vec<ValType>, Vec<ValType>), u32>,
    bytes: Vec<u8>,
}

impl Types {
    /// `first` is the number of types in the input module.
    pub(super) fn new(first: u32) -> Self {
        Self { first, added: BTreeMap::new(), bytes: Vec::new() }
    }

    pub(super) fn index(&mut self, params: &[ValType], results: &[ValType]) -> u32 {
        const FUNCTION_TYPE_TAG: u8 = 0x60;
        let next = self.first + to_u32(self.added.len());
        *self.added.entry((params.to_vec(), results.to_vec())).or_insert_with(|| {
            self.bytes.push(FUNCTION_TYPE_TAG);
            params.encode(&mut self.bytes);
            results.encode(&mut self.bytes);
            next
        })
    }

    /// The type of a block without parameters.
    pub(super) fn block(&mut self, results: &[ValType]) -> BlockType {
        match results {
            [] => BlockType::Empty,
            [result] => BlockType::Result(*result),
            _ => BlockType::FunctionType(self.index(&[], results)),
        }
    }

    pub(super) fn append_to(&self, section: RawEntries) -> RawEntries {
        section.with_entries(self.added.len(), &self.bytes)
    }
}
