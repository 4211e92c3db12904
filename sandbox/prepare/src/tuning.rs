//! Replaces instruction sequences of a prepared module by equivalent ones that wasmtime compiles to
//! faster code.
//!
//! Metering has already been added, so neither the results nor the work count change. The output
//! therefore has no digest, and never leaves the host. Browsers and wasmtime's interpreter run the
//! prepared module itself, and `sandbox/twin` compares the two forms.

mod barriers;

use manyhands_wasm::features::FUNCTION_BYTES_MAX;
use manyhands_wasm::info::ModuleInfo;
use manyhands_wasm::refusal::Refusal;
use manyhands_wasm::{splice, wide};
use wasm_encoder::reencode::{Reencode as _, RoundtripReencoder};
use wasm_encoder::{BlockType, CodeSection, Encode as _, InstructionSink};
use wasmparser::{BinaryReaderError, FunctionBody, MemArg, Operator, ValType};

use self::barriers::Barrier;
use crate::nan::fixup;

/// The maximum number of added branches per function, because compile time grows superlinearly
/// with the number of blocks.
const BRANCHES_MAX: usize = 1_000;

/// The optional replacements.
#[derive(Clone, Copy)]
struct Options {
    /// On x86-64, selecting between two floats is slower than a predictable branch.
    branches_on_nan: bool,
    has_wide_arithmetic: bool,
}

/// Returns the fastest form of `prepared` for this machine. The engine must support the
/// wide-arithmetic proposal.
///
/// # Errors
/// A [`Refusal`] if `prepared` is malformed.
pub fn tune(prepared: &[u8]) -> Result<Vec<u8>, Refusal> {
    let branches_on_nan = cfg!(target_arch = "x86_64");
    rewrite(prepared, Options { branches_on_nan, has_wide_arithmetic: true })
}

/// Returns a module with the same results and work count as `prepared` that runs faster on x86-64.
///
/// # Errors
/// A [`Refusal`] if `prepared` is malformed.
pub fn fixups_to_branches(prepared: &[u8]) -> Result<Vec<u8>, Refusal> {
    rewrite(prepared, Options { branches_on_nan: true, has_wide_arithmetic: false })
}

fn rewrite(wasm: &[u8], options: Options) -> Result<Vec<u8>, Refusal> {
    let mut code = CodeSection::new();
    for body in &ModuleInfo::read(wasm)?.code {
        let rewriter = Rewriter { options, labels: Vec::new(), branches: 0, out: Vec::new() };
        let bytes = rewriter.function(&wasm[..body.range().end], body)?;
        code.raw(if bytes.len() > FUNCTION_BYTES_MAX { body.as_bytes() } else { &bytes });
    }
    splice::replace(wasm, &[&code])
}

struct Label {
    is_in_loop: bool,
    has_operands: bool,
}

/// Each replacing method writes the new code, and returns how many instructions it has replaced.
struct Rewriter {
    options: Options,
    /// The enclosing constructs, without the function itself.
    labels: Vec<Label>,
    branches: usize,
    out: Vec<u8>,
}

impl Rewriter {
    /// `wasm` ends where the function ends.
    fn function(
        mut self,
        wasm: &[u8],
        body: &FunctionBody<'_>,
    ) -> Result<Vec<u8>, BinaryReaderError> {
        let operators = body.get_operators_reader()?.into_iter_with_offsets();
        let (operators, mut offsets): (Vec<_>, Vec<_>) = operators.collect::<Result<_, _>>()?;
        offsets.push(wasm.len());
        self.out.extend_from_slice(&wasm[body.range().start..offsets[0]]);
        let (barriers, mut index) = (barriers::find(&operators), 0);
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
                    self.nan_fixup(&wasm[offsets[index + 1]..], *local_index)
                }
                Operator::I32Eqz if tests_floats(&operators[..index]) => {
                    self.negated_branch(&code[1..], wasm, &offsets[index + 1..])
                }
                _ => None,
            };
            if replaced.is_none() {
                self.track_labels(first);
                self.out.extend_from_slice(&wasm[offsets[index]..offsets[index + 1]]);
            }
            index += replaced.unwrap_or(1);
        }
        Ok(self.out)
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
            InstructionSink::new(&mut self.out).local_get(local);
        }
        expansion.instruction.encode(&mut self.out);
        Some(length)
    }

    /// Loads the lane as a float, which keeps its bits. Cranelift would move it through an integer
    /// register.
    fn load_splat(&mut self, memarg: MemArg, lane: ValType) -> Option<usize> {
        let memarg = RoundtripReencoder.mem_arg(memarg).ok()?;
        let mut code = InstructionSink::new(&mut self.out);
        match lane {
            ValType::F32 => code.f32_load(memarg).f32x4_splat(),
            _ => code.f64_load(memarg).f64x2_splat(),
        };
        Some(1)
    }

    fn increment(&mut self, assignment: &Operator<'_>, local: u32, barrier: &Barrier) -> usize {
        InstructionSink::new(&mut self.out).local_set(local);
        barrier.write(&mut self.out);
        if matches!(assignment, Operator::LocalTee { .. }) {
            InstructionSink::new(&mut self.out).local_get(local);
        }
        self.branches += 1;
        1
    }

    /// `rest` follows a `local.tee` of `scratch`.
    fn nan_fixup(&mut self, rest: &[u8], scratch: u32) -> Option<usize> {
        let is_enabled = self.options.branches_on_nan;
        let length = is_enabled.then(|| fixup::to_branch(rest, scratch, &mut self.out))??;
        self.branches += 1;
        Some(length)
    }

    /// Replaces `i32.eqz` and a `br_if` at the start of `rest` by a branch in an `else`. Cranelift
    /// would compute the negated comparison in a register.
    fn negated_branch(
        &mut self,
        rest: &[Operator<'_>],
        wasm: &[u8],
        offsets: &[usize],
    ) -> Option<usize> {
        use Operator::{BrIf, I64Add, I64Const, LocalGet, LocalSet, Nop};
        // Line markers and a charge of the work counter may come first. They keep the stack as is.
        let markers = rest.iter().take_while(|it| matches!(it, Nop)).count();
        let (skipped, depth) = match rest[markers..] {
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
        self.out.extend_from_slice(&wasm[offsets[0]..offsets[skipped]]);
        InstructionSink::new(&mut self.out).if_(BlockType::Empty).else_().br(depth + 1).end();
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::prepare;

    fn prepared(code: &str) -> Vec<u8> {
        let text = format!(
            r#"(module (memory (export "memory") 1)
                (func (export "_start") (local i64 i64 i64 i64 f64) {code}))"#
        );
        prepare(&wat::parse_str(text).unwrap()).unwrap().bytes
    }

    fn count(wasm: &[u8], expected: &Operator<'_>) -> usize {
        let features = crate::FEATURES | wasmparser::WasmFeatures::WIDE_ARITHMETIC;
        wasmparser::Validator::new_with_features(features).validate_all(wasm).unwrap();
        let operators = ModuleInfo::read(wasm).unwrap().code[0].get_operators_reader().unwrap();
        operators.into_iter().filter(|it| it.as_ref().unwrap() == expected).count()
    }

    #[test]
    fn only_scalar_fixups_in_loops_become_branches() {
        let stores = "(f32.store (i32.const 0) (f32.sqrt (f32.load (i32.const 0))))
            (v128.store (i32.const 0) (f64x2.sqrt (v128.load (i32.const 0))))
            (block (f64.store (i32.const 0) (f64.sqrt (f64.load (i32.const 0)))))";
        let tuned = fixups_to_branches(&prepared(&format!("{stores} (loop {stores}) {stores}")));
        let counts = [Operator::Else, Operator::Select, Operator::V128Bitselect]
            .map(|operator| count(tuned.as_ref().unwrap(), &operator));
        assert_eq!(counts, [2, 4, 3]);
    }

    #[test]
    fn negation_stays_only_if_its_branch_has_operands() {
        let test = "local.get 4 local.get 4 f64.lt nop i32.eqz nop br_if 0";
        let code =
            format!("loop block {test} end block (result i32) i32.const 1 {test} end drop end");
        assert_eq!(count(&tune(&prepared(&code)).unwrap(), &Operator::I32Eqz), 1);
    }

    #[test]
    fn increments_before_a_back_edge_share_a_barrier() {
        let body = "(local.set 0 (i64.add (local.get 0) (i64.const 8)))
            (br_if 0 (i64.eqz (local.tee 1 (i64.add (local.get 1) (i64.const -1)))))";
        let barrier = Operator::If { blockty: wasmparser::BlockType::Empty };
        let barriers = |construct| {
            count(&tune(&prepared(&format!("({construct} {body})"))).unwrap(), &barrier)
        };
        assert_eq!(["loop", "block"].map(barriers), [1, 0]);
    }

    #[test]
    fn only_exact_expansions_become_wide_instructions() {
        let exact: Vec<String> = wide::MULTIPLY.text(|position| position.to_string()).collect();
        let exact = exact.join(" ") + " drop drop";
        let products = |code: &str| count(&tune(&prepared(code)).unwrap(), &Operator::I64MulWideU);
        assert_eq!(products(&exact), 1);
        for (old, new) in [("get 1", "get 2"), ("const 32", "const 31"), ("shr_u", "shr_s")] {
            assert_eq!(products(&exact.replacen(old, new, 1)), 0, "{new}");
        }
        assert_eq!(
            count(&fixups_to_branches(&prepared(&exact)).unwrap(), &Operator::I64MulWideU),
            0
        );
    }
}
