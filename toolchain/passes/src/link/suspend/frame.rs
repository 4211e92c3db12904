//! Lays out a function's saved frame: one record for each [`Region`](super::ir::Region) that
//! encloses the suspension point (*site*).
//!
//! A record holds a site number and locals. A local that a region never assigns is stored in the
//! record of an enclosing region, so it stays loop-invariant for the compiler.

use std::collections::{BTreeMap, BTreeSet};

use wasm_encoder::ValType;

use super::ir::{Body, FUNCTION_REGION};
use super::liveness::Live;

/// The size of a record's site number.
const HEADER_BYTES: u32 = 4;

#[derive(Debug, Default)]
pub(super) struct Frame {
    pub(super) bytes: u32,
    /// Indexed by region.
    pub(super) records: Vec<Record>,
    /// Indexed by site.
    pub(super) saves: Vec<Save>,
}

#[derive(Debug, Default)]
pub(super) struct Record {
    /// The offset of the site number in the frame.
    pub(super) offset: u32,
    end: u32,
    /// The offset of each local that some site saves.
    pub(super) offsets: BTreeMap<u32, u32>,
    /// Locals that are read after rewinding, but whose values do not matter. Assigning them keeps
    /// them from being live before the dispatch.
    pub(super) cleared: BTreeSet<u32>,
    /// The locals that enclosing regions save.
    inherited: BTreeSet<u32>,
}

/// The data that a site writes into its region's record.
#[derive(Debug, Clone, Default)]
pub(super) struct Save {
    pub(super) region: usize,
    /// The site's position within the region.
    pub(super) number: u32,
    /// The locals to save if the function is suspended at this call or poll.
    pub(super) locals: Vec<u32>,
    /// The locals to save if the function is suspended inside the region that starts here.
    pub(super) invariants: Vec<u32>,
    /// Live references. They cannot be saved, so suspension waits until all are null.
    pub(super) references: Vec<u32>,
}

pub(super) fn layout(body: &Body, live: &[Live]) -> Frame {
    let mut frame = Frame { saves: vec![Save::default(); body.sites.len()], ..Frame::default() };
    frame.records.resize_with(body.regions.len(), Record::default);
    let ty = |local: &u32| body.locals[*local as usize];
    for (index, region) in body.regions.iter().enumerate() {
        let mut record = std::mem::take(&mut frame.records[index]);
        record.offset = if index == FUNCTION_REGION { 0 } else { frame.records[region.parent].end };
        record.end = record.offset + HEADER_BYTES;
        for (number, site) in (0..).zip(region.sites.iter().copied()) {
            let (references, mut locals): (Vec<u32>, Vec<u32>) =
                live[site].needed.iter().partition(|local| matches!(ty(local), ValType::Ref(_)));
            let mut invariants = Vec::new();
            if let Some(child) = body.sites[site].region {
                let is_invariant = |local: &&u32| !body.regions[child].assigned.contains(local);
                invariants.extend(locals.iter().filter(is_invariant));
                frame.records[child].inherited.extend(&invariants);
                invariants.retain(|local| !record.inherited.contains(local));
                if body.regions[child].work.is_none() {
                    locals.clone_from(&invariants);
                }
            }
            locals.retain(|local| !record.inherited.contains(local));
            for local in &locals {
                record.offsets.entry(*local).or_insert_with(|| {
                    record.end += size(ty(local));
                    record.end - size(ty(local))
                });
            }
            record.cleared.extend(&live[site].at_resume);
            frame.saves[site] = Save { region: index, number, locals, invariants, references };
        }
        let Record { cleared, inherited, offsets, .. } = &mut record;
        cleared.retain(|local| !inherited.contains(local) && !offsets.contains_key(local));
        frame.bytes = frame.bytes.max(record.end);
        frame.records[index] = record;
    }
    frame
}

const fn size(ty: ValType) -> u32 {
    match ty {
        ValType::I32 | ValType::F32 => 4,
        ValType::I64 | ValType::F64 => 8,
        ValType::V128 => 16,
        ValType::Ref(_) => 0,
    }
}
