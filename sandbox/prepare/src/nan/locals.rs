//! The types of a function's locals, and the subset that the NaN analysis tracks.

use std::collections::BTreeMap;

use manyhands_wasm::info::to_u32;
use wasmparser::{FunctionBody, Operator, OperatorsReader, Result, ValType};

use super::fixup;
use crate::local_types::LocalTypes;

/// The maximum product of tracked locals and control flow merges in one function; real functions
/// have a few thousand. Above it, no local is tracked and values are canonicalised before
/// assignment, which is slower to run but fast to prepare.
const MERGES_MAX: u64 = 1 << 20;

/// The locals of one function.
#[derive(Debug)]
pub(super) struct Locals {
    types: LocalTypes,
    params: u32,
    /// Maps each tracked local to its slot: its position among the tracked locals.
    tracked: BTreeMap<u32, usize>,
}

impl Locals {
    /// Reads the locals of `body`, a function of `wasm` with the parameters `params`.
    pub(super) fn read(wasm: &[u8], params: &[ValType], body: &FunctionBody<'_>) -> Result<Self> {
        let types = LocalTypes::read(params, body)?;
        let params = to_u32(params.len());
        let mut locals = Self { types, params, tracked: BTreeMap::new() };
        locals.select_tracked(&wasm[..body.range().end], body.get_operators_reader()?)?;
        Ok(locals)
    }

    /// The number of locals, including parameters.
    pub(super) fn count(&self) -> u32 {
        self.types.count()
    }

    pub(super) fn ty(&self, local: u32) -> Option<ValType> {
        self.types.get(local)
    }

    /// The slot of `local`, or `None` if it is not tracked.
    pub(super) fn slot(&self, local: u32) -> Option<usize> {
        self.tracked.get(&local).copied()
    }

    /// The type of each tracked local, and whether it is a parameter, in slot order.
    pub(super) fn tracked(&self) -> impl Iterator<Item = (Option<ValType>, bool)> {
        self.tracked.keys().map(|local| (self.ty(*local), *local < self.params))
    }

    /// Tracks every assigned float or vector local, unless that exceeds [`MERGES_MAX`]. Assignments
    /// in existing fix-ups are always canonical. Ignoring them keeps preparation idempotent.
    fn select_tracked(&mut self, wasm: &[u8], mut operators: OperatorsReader<'_>) -> Result<()> {
        let mut merges = 0u64;
        while !operators.eof() {
            let operator = operators.read()?;
            match operator {
                Operator::LocalTee { local_index } => {
                    let ty = self.ty(local_index);
                    if fixup::skip(wasm, &mut operators, local_index, ty)?.is_none() {
                        self.track(local_index);
                    }
                }
                Operator::LocalSet { local_index } => self.track(local_index),
                Operator::TryTable { try_table } => merges += try_table.catches.len() as u64 + 2,
                Operator::BrTable { targets } => merges += u64::from(targets.len()) + 1,
                Operator::Block { .. }
                | Operator::Loop { .. }
                | Operator::If { .. }
                | Operator::Else
                | Operator::End
                | Operator::Br { .. }
                | Operator::BrIf { .. } => merges += 1,
                _ => {}
            }
        }
        if merges * self.tracked.len() as u64 > MERGES_MAX {
            self.tracked.clear();
        }
        for (slot, (_, entry)) in self.tracked.iter_mut().enumerate() {
            *entry = slot;
        }
        Ok(())
    }

    fn track(&mut self, local: u32) {
        if matches!(self.ty(local), Some(ValType::F32 | ValType::F64 | ValType::V128)) {
            self.tracked.insert(local, 0);
        }
    }
}
