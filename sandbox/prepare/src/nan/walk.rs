//! Builds the dataflow graph of a function in one pass, by simulating its operand stack.
//!
//! Unreachable code is skipped. A *fix-up* is inserted code that canonicalises a value's NaNs.

mod control;
mod state;
mod values;

use manyhands_wasm::info::ModuleInfo;
use wasmparser::{BinaryReaderError, FunctionBody, Operator};

use self::state::Walk;
use super::fixup::{self, Fixup};
use super::graph::{CLEAN, Graph, Need, Node, Source};
use super::locals::Locals;
use super::taint::Taint;

/// Builds the graph of `body`, a function of `wasm` that returns `results` values.
pub(super) fn build_graph(
    wasm: &[u8],
    info: &ModuleInfo<'_>,
    results: usize,
    body: &FunctionBody<'_>,
    locals: &Locals,
) -> Result<Graph, BinaryReaderError> {
    let wasm = &wasm[..body.range().end];
    let mut walk = Walk::new(info, locals, results);
    let mut operators = body.get_operators_reader()?;
    while !operators.eof() {
        let operator = operators.read()?;
        walk.offset = operators.original_position();
        match operator {
            _ if walk.skip_unreachable(&operator) => {}
            Operator::LocalGet { local_index } => walk.local_get(local_index),
            Operator::LocalSet { local_index } => {
                let value = walk.pop();
                walk.local_set(local_index, value);
            }
            Operator::LocalTee { local_index } => {
                let fixup = fixup::skip(wasm, &mut operators, local_index, locals.ty(local_index))?;
                walk.local_tee(local_index, fixup);
            }
            _ if walk.visit_control(&operator)? => {}
            _ => walk.visit_value(&operator),
        }
    }
    Ok(walk.graph)
}

impl Walk<'_> {
    fn local_get(&mut self, local: u32) {
        let Some(slot) = self.locals.slot(local) else { return self.stack.push(CLEAN) };
        let value = self.env[slot];
        match self.graph.source(value) {
            source @ (Source::Constant(_) | Source::Fixed(Taint::Number(_))) => {
                self.push_value(source);
            }
            _ => self.push_derived(Source::Copy(value)),
        }
    }

    fn local_set(&mut self, local: u32, value: Node) {
        match self.locals.slot(local) {
            Some(slot) => {
                self.env[slot] = value;
                // An exception thrown from here on may see the new value.
                if let Some(phi) = self.try_scopes.last().and_then(|scope| scope.env.get(slot)) {
                    self.graph.edges.push((value, *phi));
                }
            }
            None => self.graph.observe(value, Need::Bits),
        }
    }

    /// Handles a `local.tee`, which may be the start of an existing `fixup`.
    fn local_tee(&mut self, local: u32, fixup: Option<Fixup>) {
        let value = self.pop();
        let Some(fixup) = fixup else {
            self.local_set(local, value);
            return self.stack.push(value);
        };
        self.graph.observe(value, Need::Numbers(fixup.lane));
        self.graph.existing_fixups = self.graph.existing_fixups.saturating_add(1);
        self.local_set(local, CLEAN);
        self.stack.push(CLEAN);
    }
}
