//! Replaces short instruction sequences.

use manyhands_wasm::wide;
use wasm_encoder::reencode::{Reencode as _, RoundtripReencoder};
use wasm_encoder::{BlockType, Encode as _};
use wasmparser::{MemArg, Operator, ValType};

use super::barrier::Barrier;
use super::editor::{BRANCHES_MAX, Editor};
use super::induction;
use crate::nan::fixup;

/// The optional replacements.
#[derive(Clone, Copy)]
pub(super) struct Options {
    /// On x86-64, selecting between two floats is slower than a predictable branch.
    pub(super) branches_on_nan: bool,
    pub(super) has_wide_arithmetic: bool,
}

pub(super) fn rewrite(code: &[Operator<'_>], editor: &mut Editor<'_>, options: Options) {
    Rewriter { options, labels: Vec::new(), branches: 0, editor }.function(code);
}

struct Label {
    is_in_loop: bool,
    has_operands: bool,
}

/// Each replacing method writes the new code, and returns how many instructions it has replaced.
struct Rewriter<'a, 'b> {
    options: Options,
    /// The enclosing constructs, without the function itself.
    labels: Vec<Label>,
    branches: usize,
    editor: &'a mut Editor<'b>,
}

impl Rewriter<'_, '_> {
    fn function(mut self, operators: &[Operator<'_>]) {
        let (barriers, mut index) = (induction::barriers(operators), 0);
        while let code @ [first, ..] = &operators[index..] {
            let replaced = match first {
                Operator::LocalGet { .. } => self.wide_arithmetic(code),
                Operator::V128Load32Splat { memarg } => self.load_splat(*memarg, ValType::F32),
                Operator::V128Load64Splat { memarg } => self.load_splat(*memarg, ValType::F64),
                _ if !self.is_in_loop() || self.branches >= BRANCHES_MAX => None,
                Operator::LocalSet { local_index } | Operator::LocalTee { local_index }
                    if barriers.contains_key(&index) =>
                {
                    Some(self.increment(first, *local_index, &barriers[&index]))
                }
                Operator::LocalTee { local_index } => {
                    self.nan_fixup(self.editor.bytes_from(index + 1), *local_index)
                }
                Operator::I32Eqz if tests_floats(&operators[..index]) => {
                    self.negated_branch(operators, index + 1)
                }
                _ => None,
            };
            if replaced.is_none() {
                self.track_labels(first);
                self.editor.copy(index..index + 1);
            }
            index += replaced.unwrap_or(1);
        }
    }

    fn is_in_loop(&self) -> bool {
        self.labels.last().is_some_and(|label| label.is_in_loop)
    }

    fn track_labels(&mut self, operator: &Operator<'_>) {
        let (ty, is_in_loop) = match operator {
            Operator::Loop { blockty } => (*blockty, true),
            Operator::Block { blockty } | Operator::If { blockty } => (*blockty, self.is_in_loop()),
            Operator::TryTable { try_table } => (try_table.ty, self.is_in_loop()),
            Operator::End => {
                self.labels.pop();
                return;
            }
            _ => return,
        };
        self.labels.push(Label { is_in_loop, has_operands: ty != wasmparser::BlockType::Empty });
    }

    fn wide_arithmetic(&mut self, code: &[Operator<'_>]) -> Option<usize> {
        let mut expansions = wide::EXPANSIONS.iter().filter(|_| self.options.has_wide_arithmetic);
        let (expansion, (length, locals)) =
            expansions.find_map(|it| Some((it, it.recognise(code)?)))?;
        for local in locals {
            self.editor.code().local_get(local);
        }
        expansion.instruction.encode(&mut self.editor.out);
        Some(length)
    }

    /// Loads the lane as a float, which keeps its bits. Cranelift would move it through an integer
    /// register.
    fn load_splat(&mut self, memarg: MemArg, lane: ValType) -> Option<usize> {
        let memarg = RoundtripReencoder.mem_arg(memarg).ok()?;
        let mut code = self.editor.code();
        match lane {
            ValType::F32 => code.f32_load(memarg).f32x4_splat(),
            _ => code.f64_load(memarg).f64x2_splat(),
        };
        Some(1)
    }

    fn increment(&mut self, assignment: &Operator<'_>, local: u32, barrier: &Barrier) -> usize {
        self.editor.code().local_set(local);
        barrier.write(&mut self.editor.code());
        if matches!(assignment, Operator::LocalTee { .. }) {
            self.editor.code().local_get(local);
        }
        self.branches += 1;
        1
    }

    /// `rest` follows a `local.tee` of `scratch`.
    fn nan_fixup(&mut self, rest: &[u8], scratch: u32) -> Option<usize> {
        let is_enabled = self.options.branches_on_nan;
        let length =
            is_enabled.then(|| fixup::to_branch(rest, scratch, &mut self.editor.out))??;
        self.branches += 1;
        Some(length)
    }

    /// Replaces `i32.eqz` and a `br_if` at `start` by a branch in an `else`. Cranelift
    /// would compute the negated comparison in a register.
    fn negated_branch(&mut self, code: &[Operator<'_>], start: usize) -> Option<usize> {
        use Operator::{BrIf, I64Add, I64Const, LocalGet, LocalSet, Nop};
        // Line markers and a charge of the work counter may come first. They keep the stack as is.
        let markers = code[start..].iter().take_while(|it| matches!(it, Nop)).count();
        let (skipped, depth) = match code[start + markers..] {
            [BrIf { relative_depth }, ..] => (markers, relative_depth),
            [
                LocalGet { .. },
                I64Const { .. },
                I64Add,
                LocalSet { .. },
                BrIf { relative_depth },
                ..,
            ] => (markers + 4, relative_depth),
            _ => return None,
        };
        self.labels.iter().nth_back(depth as usize).filter(|label| !label.has_operands)?;
        self.editor.copy(start..start + skipped);
        self.editor.code().if_(BlockType::Empty).else_().br(depth + 1).end();
        self.branches += 1;
        Some(skipped + 2)
    }
}

/// Whether `code` ends with an ordered comparison of floats.
fn tests_floats(code: &[Operator<'_>]) -> bool {
    use Operator::{F32Ge, F32Gt, F32Le, F32Lt, F64Ge, F64Gt, F64Le, F64Lt, Nop};
    let last = code.iter().rfind(|it| !matches!(it, Nop));
    matches!(last, Some(F32Lt | F32Le | F32Gt | F32Ge | F64Lt | F64Le | F64Gt | F64Ge))
}
