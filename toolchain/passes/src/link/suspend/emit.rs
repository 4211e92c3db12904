//! Encodes a lowered function, with the code that saves and restores its frame.
//!
//! The body is wrapped in one *tail* block per [`Region`]. The code after a tail block saves the
//! locals of the enclosing region and branches to the next tail; the outermost tail returns.

use manyhands_wasm::info::to_u32;
use manyhands_wasm::operator::push_zero;
use wasm_encoder::{BlockType, Function, InstructionSink, ValType};

use super::frame::{Frame, Save};
use super::ir::{Body, Call, Construct, FUNCTION_REGION, Label, Node, Region, handler_label};
use super::runtime::{Globals, Polls, REWINDING, RUNNING, Runtime, UNWINDING};
use crate::wasm::reencode::unaligned;

/// The bit in a saved site number that marks the *poll* (fuel check) at which rewinding ends.
const INNERMOST: i32 = i32::MIN;

/// The minimum fuel cost of a poll. Very short loops are memory-bound, and so run slower than their
/// instruction count suggests.
const CHARGE_MIN: u64 = 9;

struct Emitter<'a> {
    body: &'a Body,
    frame: &'a Frame,
    globals: Globals,
    bytes: Vec<u8>,
    /// The nesting level of each opened label, followed by the levels of the tail blocks.
    levels: Vec<u32>,
    level: u32,
}

/// Returns the encoded locals and instructions.
pub(super) fn function(body: &Body, frame: &Frame, runtime: &dyn Runtime) -> Vec<u8> {
    let locals = Function::new_with_locals_types(body.locals[body.params..].iter().copied());
    let mut emitter = Emitter {
        body,
        frame,
        globals: runtime.globals(),
        bytes: locals.into_raw_body(),
        levels: vec![0; body.labels.len() + body.regions.len()],
        level: 0,
    };
    for region in 0..body.regions.len() {
        emitter.code().block(BlockType::Empty);
        emitter.nest(emitter.tail(region));
    }
    body.nodes.iter().for_each(|node| emitter.node(node));
    if !body.regions.is_empty() {
        emitter.code().return_();
        (1..body.regions.len()).rev().for_each(|region| emitter.region_tail(region));
        emitter.end();
        emitter.code().i32_const(frame.bytes.cast_signed()).call(runtime.push_frame());
        body.results.iter().for_each(|ty| push_zero(&mut emitter.code(), *ty));
    }
    emitter.code().end();
    emitter.bytes
}

/// The fuel cost of a poll in a region whose instructions add up to `work`.
///
/// One pass through a large region runs only part of it. The cost is odd, so that metering can
/// derive a loop's iteration count from the fuel instead of counting iterations again.
fn charge(work: u64) -> i64 {
    (work.min(16 * work.isqrt()).max(CHARGE_MIN) | 1).cast_signed()
}

impl Emitter<'_> {
    fn code(&mut self) -> InstructionSink<'_> {
        InstructionSink::new(&mut self.bytes)
    }

    fn tail(&self, region: usize) -> Label {
        to_u32(self.body.labels.len() + region)
    }

    /// Records that the construct of `label` was opened.
    fn nest(&mut self, label: Label) {
        self.level += 1;
        self.levels[label as usize] = self.level;
    }

    fn depth(&self, label: Label) -> u32 {
        self.level - self.levels[label as usize]
    }

    fn begin_if(&mut self) {
        self.code().if_(BlockType::Empty);
        self.level += 1;
    }

    fn end(&mut self) {
        self.code().end();
        self.level -= 1;
    }

    fn br(&mut self, label: Label) {
        let depth = self.depth(label);
        self.code().br(depth);
    }

    fn br_if(&mut self, label: Label) {
        let depth = self.depth(label);
        self.code().br_if(depth);
    }

    fn br_table(&mut self, labels: impl Iterator<Item = Label>) {
        let mut depths: Vec<u32> = labels.map(|label| self.depth(label)).collect();
        let default = depths.pop().unwrap_or_default();
        self.code().br_table(depths, default);
    }

    fn node(&mut self, node: &Node) {
        match node {
            Node::Code(range, _) => self.bytes.extend(&self.body.code[range.clone()]),
            Node::Get(local) => _ = self.code().local_get(*local),
            Node::Set(local) => _ = self.code().local_set(*local),
            Node::Tee(local) => _ = self.code().local_tee(*local),
            Node::Begin(label) => self.begin(*label),
            Node::Else(_) => _ = self.code().else_(),
            Node::End(_) => self.end(),
            Node::Br(label) => self.br(*label),
            Node::BrIf(label) => self.br_if(*label),
            Node::BrTable(labels) => self.br_table(labels.iter().copied()),
            Node::BeforeRegion(region) => self.before_region(*region),
            Node::Enter(region) => self.enter(*region),
            Node::Call(call) => self.call(call),
        }
    }

    fn begin(&mut self, label: Label) {
        match self.body.labels[label as usize].clone() {
            (Construct::Block, ty) => _ = self.code().block(ty),
            (Construct::Loop, ty) => _ = self.code().loop_(ty),
            (Construct::If, ty) => _ = self.code().if_(ty),
            (Construct::Try(mut catches), ty) => {
                catches.iter_mut().map(handler_label).for_each(|l| *l = self.depth(*l));
                self.code().try_table(ty, catches);
            }
        }
        self.nest(label);
    }

    /// The poll globals and work of a *tight* loop, which caches the fuel in a local and saves its
    /// frame in its tail block. `None` for any other region.
    fn tight_poll(&self, region: &Region) -> Option<(Polls, u64)> {
        let has_references = !self.frame.saves[region.site?].references.is_empty();
        let is_tight = region.sites.is_empty() && !region.shares_fuel && !has_references;
        Some((self.globals.polls.filter(|_| is_tight)?, region.work?))
    }

    fn before_region(&mut self, index: usize) {
        if let Some((polls, work)) = self.tight_poll(&self.body.regions[index]) {
            // The first iteration is free, so that a resumed loop always makes progress.
            let local = self.body.fuel_local;
            self.code().global_get(polls.fuel).i64_const(charge(work)).i64_add().local_set(local);
        }
    }

    fn enter(&mut self, index: usize) {
        let (body, state) = (self.body, self.globals.state);
        let region = &body.regions[index];
        if let Some((polls, work)) = self.tight_poll(region) {
            self.code().local_get(body.fuel_local).i64_const(charge(work)).i64_sub();
            self.code().local_tee(body.fuel_local).global_set(polls.fuel);
            self.code().local_get(body.fuel_local).i64_const(-1).i64_le_s();
            self.br_if(self.tail(index));
            return region.hoisted.iter().rev().for_each(|label| self.begin(*label));
        }
        region.hoisted.iter().rev().for_each(|label| self.begin(*label));
        let (Some(Polls { fuel, .. }), Some(work), Some(site)) =
            (self.globals.polls, region.work, region.site)
        else {
            return self.dispatch_if_rewinding(index);
        };
        self.code().global_get(fuel).i64_const(0).i64_lt_s();
        self.begin_if();
        self.dispatch_if_rewinding(index);
        let save = &self.frame.saves[site];
        if !save.references.is_empty() {
            self.any_reference(save);
            self.code().br_if(0);
        }
        self.code().i32_const(UNWINDING).global_set(state);
        self.save(save, &save.locals, INNERMOST);
        self.end();
        self.code().global_get(fuel).i64_const(charge(work)).i64_sub().global_set(fuel);
    }

    /// If rewinding, restores the locals in a region's record and jumps to the recorded site.
    fn dispatch_if_rewinding(&mut self, index: usize) {
        let (body, frame) = (self.body, self.frame);
        let (region, record) = (&body.regions[index], &frame.records[index]);
        let Globals { state, cursor, polls } = self.globals;
        if region.sites.is_empty() {
            return;
        }
        self.code().global_get(state);
        self.begin_if();
        if index == FUNCTION_REGION {
            let bytes = frame.bytes.cast_signed();
            self.code().global_get(cursor).i32_const(bytes).i32_sub().global_set(cursor);
        }
        let header = unaligned(record.offset.into());
        let is_poll =
            |site: &usize| body.sites[*site].region.is_some() || Some(*site) == region.site;
        if let Some(Polls { fuel, refill }) = polls.filter(|_| region.sites.iter().any(is_poll)) {
            self.code().global_get(cursor).i32_load(header).i32_const(0).i32_lt_s();
            self.code().if_(BlockType::Empty).i32_const(RUNNING).global_set(state);
            self.code().global_get(refill).global_set(fuel).end();
        }
        for (local, offset) in &record.offsets {
            self.load(*local, *offset);
        }
        for local in &record.cleared {
            push_zero(&mut self.code(), body.locals[*local as usize]);
            self.code().local_set(*local);
        }
        self.code().global_get(cursor).i32_load(header).i32_const(!INNERMOST).i32_and();
        self.br_table(region.sites.iter().map(|site| body.sites[*site].resume));
        self.end();
    }

    fn call(&mut self, call: &Call) {
        let (save, state) = (&self.frame.saves[call.site], self.globals.state);
        let may_cancel = !save.references.is_empty();
        if may_cancel {
            self.code().loop_(call.results);
            self.level += 1;
        }
        call.operands.iter().for_each(|operand| self.node(operand));
        self.bytes.extend(&self.body.code[call.code.clone()]);
        self.code().global_get(state);
        self.begin_if();
        if may_cancel {
            // The callee's frames are saved already, so calling it again rebuilds them.
            self.any_reference(save);
            self.code().if_(BlockType::Empty).i32_const(REWINDING).global_set(state).br(2).end();
        }
        self.save(save, &save.locals, 0);
        self.end();
        if may_cancel {
            self.end();
        }
    }

    fn region_tail(&mut self, index: usize) {
        let (region, state) = (&self.body.regions[index], self.globals.state);
        self.end();
        let Some(save) = region.site.map(|site| &self.frame.saves[site]) else { return };
        if self.tight_poll(region).is_some() {
            self.code().i32_const(UNWINDING).global_set(state);
            self.save(save, &save.locals, INNERMOST);
        } else {
            self.save(save, &save.invariants, 0);
        }
    }

    /// Emits code that pushes 1 if any live reference is non-null.
    fn any_reference(&mut self, save: &Save) {
        self.code().i32_const(1);
        for local in &save.references {
            self.code().local_get(*local).ref_is_null().i32_and();
        }
        self.code().i32_eqz();
    }

    /// Writes a site's record, and branches to the tail of its region.
    fn save(&mut self, save: &Save, locals: &[u32], flags: i32) {
        let (record, cursor) = (&self.frame.records[save.region], self.globals.cursor);
        for local in locals {
            let (ty, memarg) =
                (self.body.locals[*local as usize], unaligned(record.offsets[local].into()));
            let mut code = self.code();
            code.global_get(cursor).local_get(*local);
            match ty {
                ValType::I32 => code.i32_store(memarg),
                ValType::I64 => code.i64_store(memarg),
                ValType::F32 => code.f32_store(memarg),
                ValType::F64 => code.f64_store(memarg),
                ValType::V128 | ValType::Ref(_) => code.v128_store(memarg),
            };
        }
        self.code().global_get(cursor).i32_const(save.number.cast_signed() | flags);
        self.code().i32_store(unaligned(record.offset.into()));
        self.br(self.tail(save.region));
    }

    fn load(&mut self, local: u32, offset: u32) {
        let (ty, cursor) = (self.body.locals[local as usize], self.globals.cursor);
        let (mut code, memarg) = (self.code(), unaligned(offset.into()));
        code.global_get(cursor);
        match ty {
            ValType::I32 => code.i32_load(memarg),
            ValType::I64 => code.i64_load(memarg),
            ValType::F32 => code.f32_load(memarg),
            ValType::F64 => code.f64_load(memarg),
            ValType::V128 | ValType::Ref(_) => code.v128_load(memarg),
        };
        code.local_set(local);
    }
}
