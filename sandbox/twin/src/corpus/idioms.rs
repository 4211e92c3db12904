//! Generates commands from the idioms that our optimisations replace: 128-bit arithmetic, 64-bit
//! addresses, short copies, splats, negated float comparisons, long sums, arguments on the stack,
//! and scans with several exits.

use manyhands_passes::resumable;
use manyhands_wasm::wide;

use super::choices::Choices;
use crate::case::Case;

const FUNCTIONS: usize = 3;
const DEPTH: usize = 3;
const CONSTANTS: [i64; 9] = [0, 1, 3, 31, 32, 0xffff_ffff, 1 << 32, -1, i64::MIN];

/// The first 4 KiB of the memory hold random data, which `_start` prints at the end.
const PRELUDE: &str = r#"
  (import "wasi_snapshot_preview1" "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
  (memory (export "memory") 1)
  (global $sum (mut i64) (i64.const 1))
  (func $many (param i64 i64 i64 i32 i32 f64 i32 i64) (result i64)
    (local.set 4 (i32.sub (local.tee 6 (i32.rotl (local.get 6) (local.get 3))) (local.get 4)))
    (i64.sub (i64.extend_i32_s (i32.mul (local.get 4) (local.get 6)))
      (i64.rotl (i64.reinterpret_f64 (local.get 5)) (local.get 7))))
  (func (export "_start") (local $at i32)
    (loop
      (global.set $sum (i64.rotl (i64.mul (global.get $sum) (i64.const 0x9e3779b97f4a7c15))
        (i64.const 23)))
      (i64.store (local.get $at) (global.get $sum))
      (br_if 0 (i32.ne (local.tee $at (i32.add (local.get $at) (i32.const 8))) (i32.const 4096))))
    (loop
      (call $f0 (global.get $sum) (i64.load (local.get $at)) (i64.const -1))
      (br_if 0 (local.tee $at (i32.sub (local.get $at) (i32.const 512)))))
    (i64.store (i32.const 4088) (global.get $sum))
    (i32.store (i32.const 8196) (i32.const 4096))
    (drop (call $write (i32.const 1) (i32.const 8192) (i32.const 1) (i32.const 8200))))"#;

/// Adds an `i64` to the checksum, without a call.
const MIX: &str = "global.get $sum i64.const 7 i64.rotl i64.add global.set $sum";

pub(super) fn name(seed: u64) -> String {
    format!("idioms/{seed:08}")
}

/// Generates the guest for `seed`. It is marked for sparse polls.
#[must_use]
pub fn idioms(seed: u64) -> Case {
    let mut generator =
        Generator { choices: Choices::new("manyhands twin idioms v1", seed), function: 0 };
    let functions: String = (0..FUNCTIONS).map(|index| generator.function(index)).collect();
    let mut wasm = wat::parse_str(format!("(module {PRELUDE} {functions})")).unwrap_or_default();
    resumable::mark_for_sparse_polls(&mut wasm, &["f1"]);
    Case::new(name(seed), wasm)
}

/// The resumable form of that guest, whose result includes its work count.
pub(super) fn resumable_idioms(seed: u64) -> Case {
    let case = idioms(seed);
    Case { wasm: resumable::transform(&case.wasm, 2_000).unwrap_or_default(), ..case }
}

struct Generator {
    choices: Choices,
    function: usize,
}

impl Generator {
    fn function(&mut self, index: usize) -> String {
        self.function = index;
        let counters: String = (0..=DEPTH).map(|depth| format!("(local $i{depth} i64)")).collect();
        let sums = "(local $f32 f32) (local $f64 f64) (local $v128 v128)";
        format!("(func $f{index} (param i64 i64 i64) {counters} {sums} {})", self.block(DEPTH))
    }

    /// A block with the label `$b<depth>`.
    fn block(&mut self, depth: usize) -> String {
        format!("block $b{depth} {} end", [(); 4].map(|()| self.statement(depth)).join("\n"))
    }

    fn value(&mut self, depth: usize) -> String {
        match self.choices.below(if depth == 0 { 2 } else { 8 }) {
            0 => format!("local.get {}", self.choices.below(3)),
            1 => format!("i64.const {}", self.choices.pick(&CONSTANTS)),
            2 => {
                let load = self.choices.pick(&["load", "load32_s", "load32_u", "load8_s"]);
                format!("{} i64.{load} offset={}", self.address(depth - 1), self.choices.below(2))
            }
            3 => {
                let unary = [
                    "i32.wrap_i64 i64.extend_i32_s",
                    "i32.wrap_i64 i64.extend_i32_u",
                    "local.tee 1",
                ];
                format!("{} {}", self.value(depth - 1), self.choices.pick(&unary))
            }
            _ => {
                let binary = self.choices.pick(&["add", "sub", "mul", "and", "or", "shl", "shr_u"]);
                format!("{} {} i64.{binary}", self.value(depth - 1), self.value(depth - 1))
            }
        }
    }

    fn address(&mut self, depth: usize) -> String {
        let term = self.choices.pick(&["", "i64.const 24 i64.add", "i64.const 1500 i64.add"]);
        format!("{} i64.const 2047 i64.and {term} i32.wrap_i64", self.value(depth))
    }

    /// Leaves an enclosing block or the function in about one of eight runs. `$sum` may be a NaN.
    fn exit(&mut self, depth: usize) -> String {
        let test = "global.get $sum i32.wrap_i64 f32.reinterpret_i32 f32.const 1e19 f32.lt";
        match depth + self.choices.below(2) {
            target @ ..=DEPTH => format!("{test} i32.eqz br_if $b{target}"),
            _ => format!("block {test} br_if 0 return end"),
        }
    }

    fn long_sum(&mut self) -> String {
        let shapes = [("f32", "f32"), ("f64", "f64"), ("v128", "f32x4"), ("v128", "i16x8")];
        let (ty, shape) = self.choices.pick(&shapes);
        let terms = [(); 15].map(|()| {
            let sum = format!("{} {ty}.load {shape}.add", self.address(0));
            match self.choices.below(4) {
                0 => format!("{sum} local.tee ${ty}"),
                1 => format!("{sum} local.get ${ty} {shape}.sub"),
                _ => sum,
            }
        });
        format!("{} local.get ${ty} {} {ty}.store", self.address(1), terms.join(" "))
    }

    fn statement(&mut self, depth: usize) -> String {
        match self.choices.below(13) {
            0 | 1 => {
                let locals = [(); 4].map(|()| self.choices.below(3));
                let code = self.choices.pick(&wide::EXPANSIONS).text(|it| locals[it].to_string());
                format!("{} local.tee 0 {MIX} {MIX}", Vec::from_iter(code).join(" "))
            }
            2 => {
                let operation = self.choices.pick(&["copy", "fill"]);
                let [to, from, length] = [(); 3].map(|()| self.choices.below(70));
                format!(
                    "i32.const {to} i32.const {from} i32.const {length} memory.{operation}
                    i32.const {to} i64.load {MIX}"
                )
            }
            3 | 4 => {
                let step = self.choices.pick(&[4, 8, -8, 24, -64]);
                let body = format!(
                    "local.get $i{depth} i32.wrap_i64 i64.load {MIX} {} {}",
                    self.exit(depth),
                    self.exit(depth)
                );
                counted_loop(depth, step, &body)
            }
            5 | 6 if depth > 0 => counted_loop(depth, 1, &self.block(depth - 1)),
            7 if self.function + 1 < FUNCTIONS && depth + 1 >= DEPTH => {
                let operands = [(); 4].map(|()| self.value(1)).join(" ");
                format!("{operands} call $f{} {MIX}", self.function + 1)
            }
            8 => {
                let (to, from, bits) =
                    (self.address(1), self.address(1), self.choices.pick(&[32, 64]));
                format!("{to} {from} v128.load{bits}_splat offset=5 v128.store")
            }
            9 => format!("{} {} i64.store", self.address(2), self.value(2)),
            10 => self.long_sum(),
            11 => {
                let (int, float) = ("i32.wrap_i64", "f64.reinterpret_i64");
                let conversions = ["", "", "", int, int, float, int, ""];
                let arguments = conversions.map(|it| format!("{} {it}", self.value(1)));
                format!("{} call $many {MIX}", arguments.join(" "))
            }
            _ => format!("{} local.tee 2 {MIX}", self.value(4)),
        }
    }
}

fn counted_loop(depth: usize, step: i32, body: &str) -> String {
    format!(
        "i64.const 2048 local.set $i{depth} loop {body} local.get $i{depth} i64.const {step} i64.add
        local.tee $i{depth} i64.const {} i64.ne br_if 0 end",
        2048 + 4 * step
    )
}
