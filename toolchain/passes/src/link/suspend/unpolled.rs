//! Builds the code that uses fuel without a site: scans, and the calls in short functions.

use wasm_encoder::{BlockType, ValType};

use super::ir::{Body, Construct, Label, Node};
use super::runtime::{Globals, Polls, REWINDING};
use super::scans::Scan;

/// A scan whose end is yet to come. It is wrapped in one block for each exit, at whose end its work
/// is charged. The scratch local holds the initial value of its variable.
pub(super) struct OpenScan<'a> {
    scan: &'a Scan,
    fuel: u32,
    pub(super) label: Label,
    /// The block around all of that.
    outer: Label,
    /// The target of each exit, and the block that replaces it, outermost first.
    exits: Vec<(Label, Label)>,
}

impl<'a> OpenScan<'a> {
    /// `targets` are the labels of the scan's exits.
    pub(super) fn begin(body: &mut Body, scan: &'a Scan, targets: Vec<Label>, fuel: u32) -> Self {
        let scratch = body.scratch;
        get_low_half(body, scan.variable);
        body.insert(|code| _ = code.local_set(scratch));
        let mut open = |construct| body.open(construct, BlockType::Empty);
        let outer = open(Construct::Block);
        let exits = targets.into_iter().map(|target| (target, open(Construct::Block))).collect();
        Self { scan, fuel, label: open(Construct::Loop), outer, exits }
    }

    /// The label that replaces `label` inside the scan.
    pub(super) fn redirect(&self, label: Label) -> Label {
        self.exits.iter().find(|(target, _)| *target == label).map_or(label, |(_, block)| *block)
    }

    pub(super) fn end(self, body: &mut Body) {
        for (target, label) in [(self.outer, self.label)].iter().chain(self.exits.iter().rev()) {
            body.nodes.push(Node::End(*label));
            self.charge(body);
            body.nodes.push(Node::Br(*target));
        }
        body.nodes.push(Node::End(self.outer));
    }

    /// Subtracts the work of the iterations so far, within a factor of two.
    pub(super) fn charge(&self, body: &mut Body) {
        let (&Scan { variable, step, work, .. }, scratch) = (self.scan, body.scratch);
        body.insert(|code| _ = code.global_get(self.fuel));
        if step < 0 {
            body.insert(|code| _ = code.local_get(scratch));
        }
        get_low_half(body, variable);
        body.insert(|code| {
            if step > 0 {
                code.local_get(scratch);
            }
            code.i32_sub().i64_extend_i32_u();
            match i64::from(work.ilog2()) - i64::from(step.unsigned_abs().ilog2()) {
                bits @ 0.. => code.i64_const(bits).i64_shl(),
                bits => code.i64_const(-bits).i64_shr_u(),
            };
            code.i64_sub().global_set(self.fuel);
        });
    }
}

fn get_low_half(body: &mut Body, local: u32) {
    body.nodes.push(Node::Get(local));
    if body.locals[local as usize] == ValType::I64 {
        body.insert(|code| _ = code.i32_wrap_i64());
    }
}

/// Adds a `call`, with its operands, that may suspend in a function that cannot. If the callee
/// unwinds, it is called again to rewind, and the step ends at the first poll after its return.
pub(super) fn uninterrupted_call(
    body: &mut Body,
    call: impl Iterator<Item = Node>,
    results: BlockType,
    Globals { state, polls, .. }: Globals,
) {
    let scratch = body.scratch;
    body.insert(|code| _ = code.i32_const(0).local_set(scratch));
    let retry = body.open(Construct::Loop, results);
    body.nodes.extend(call);
    body.insert(|code| _ = code.global_get(state));
    let has_unwound = body.open(Construct::If, BlockType::Empty);
    body.insert(|code| {
        code.i32_const(REWINDING).global_set(state).i32_const(-1).local_set(scratch);
    });
    body.nodes.extend([Node::Br(retry), Node::End(has_unwound), Node::End(retry)]);
    if let Some(Polls { fuel, .. }) = polls {
        body.insert(|code| {
            code.global_get(fuel).local_get(scratch).i64_extend_i32_s().i64_or().global_set(fuel);
        });
    }
}
