//! Generates commands from nested expressions, with loops, calls and exceptions in every position.
//!
//! Operands stay live on the stack and in locals across these constructs, and all feed a checksum.
//! A random generator in the guest decides the branches, and a budget ends the repetition.

use super::choices::Choices;
use crate::case::Case;

const TYPES: [&str; 5] = ["i32", "i64", "f32", "f64", "v128"];
const FUNCTIONS: usize = 4;
const DEPTH: usize = 4;

/// `$chance` is randomly true until the budget is spent. `$mix` adds a value to the checksum.
const PRELUDE: &str = r#"
  (import "wasi_snapshot_preview1" "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
  (type $callee (func (param i32 i64 f32 f64 v128) (result i64 f64)))
  (memory (export "memory") 1 4)
  (tag $thrown (param i64))
  (table funcref (elem $f0 $f1 $f2 $f3))
  (global $budget (mut i32) (i32.const 400))
  (global $sum (mut i64) (i64.const 1))
  (func $mix (param i64)
    (global.set $sum (i64.add (i64.rotl (i64.xor (global.get $sum) (local.get 0)) (i64.const 23))
      (i64.mul (global.get $sum) (i64.const 0x9e3779b97f4a7c15)))))
  (func $random (result i32) (call $mix (i64.const 1))
    (i32.wrap_i64 (i64.shr_u (global.get $sum) (i64.const 40))))
  (func $chance (result i32) (global.set $budget (i32.sub (global.get $budget) (i32.const 1)))
    (i32.and (i32.gt_s (global.get $budget) (i32.const 0))
      (i32.ne (i32.and (call $random) (i32.const 3)) (i32.const 0))))
  (func (export "_start")
    (loop $again
      (call $mix (block $caught (result i64) (try_table (result i64) (catch $thrown $caught)
        (drop (call $f0 (i32.const 1) (global.get $sum) (f32.const nan:0x123) (f64.const 0.5)
          (v128.const i64x2 3 4))))))
      (drop (call $chance))
      (br_if $again (i32.gt_s (global.get $budget) (i32.const 0))))
    (i64.store (i32.const 16) (global.get $sum))
    (i32.store (i32.const 0) (i32.const 0))
    (i32.store (i32.const 4) (i32.shl (memory.size) (i32.const 16)))
    (drop (call $write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 8))))"#;

/// Generates the guest for `seed`. It prints its entire memory.
#[must_use]
pub fn control_flow(seed: u64) -> Case {
    let choices = Choices::new("manyhands twin control flow v1", seed);
    let mut generator = Generator { choices, labels: Vec::new() };
    let functions: String = (0..FUNCTIONS).map(|index| generator.function(index)).collect();
    let wasm = wat::parse_str(format!("(module {PRELUDE} {functions})")).unwrap_or_default();
    Case::new(format!("control-flow/{seed:08}"), wasm)
}

/// Code that converts a value of type `ty` into an `i64` that depends on its bits.
fn to_bits(ty: &str) -> &'static str {
    match ty {
        "i32" => "i64.extend_i32_u",
        "f32" => "i32.reinterpret_f32 i64.extend_i32_u",
        "f64" => "i64.reinterpret_f64",
        "v128" => {
            "local.tee $lanes i64x2.extract_lane 0 local.get $lanes i64x2.extract_lane 1 i64.add"
        }
        _ => "",
    }
}

fn from_bits(ty: &str) -> &'static str {
    match ty {
        "i32" => "i32.wrap_i64",
        "f32" => "i32.wrap_i64 f32.reinterpret_i32",
        "f64" => "f64.reinterpret_i64",
        "v128" => "i64x2.splat global.get $sum i64x2.replace_lane 1",
        _ => "",
    }
}

struct Generator {
    choices: Choices,
    /// The operand type of each enclosing label. Label `$lN` has index `N`.
    labels: Vec<&'static str>,
}

impl Generator {
    fn ty(&mut self) -> &'static str {
        self.choices.pick(&TYPES)
    }

    fn local(&mut self, ty: &str) -> String {
        format!("${ty}_{}", self.choices.below(2))
    }

    fn function(&mut self, index: usize) -> String {
        let params = TYPES.map(|ty| format!("(param ${ty}_0 {ty})")).concat();
        let locals = TYPES.map(|ty| format!("(local ${ty}_1 {ty})")).concat();
        let results = [self.value("i64", DEPTH), self.value("f64", DEPTH - 1)].join(" ");
        format!(
            "(func $f{index} (type $callee) {params} (result i64 f64) {locals} (local $lanes v128)
            (local $count i32) (local $exception exnref) {results})"
        )
    }

    /// Code that pushes a value of `ty`.
    fn value(&mut self, ty: &'static str, depth: usize) -> String {
        let Some(depth) = depth.checked_sub(1) else {
            return match self.choices.below(4) {
                0 => format!("i64.const {} {}", self.choices.below(200), from_bits(ty)),
                _ => format!("local.get {}", self.local(ty)),
            };
        };
        match self.choices.below(10) {
            0 | 1 => {
                let add = if ty == "v128" { "f64x2" } else { ty };
                format!("{} {} {add}.add", self.value(ty, depth), self.value(ty, depth))
            }
            2 => format!("{} local.tee {}", self.value(ty, depth), self.local(ty)),
            3 => format!("{} {}", self.value(ty, depth), self.statement(depth)),
            4 => format!("{} {}", self.statement(depth), self.value(ty, depth)),
            5 | 6 => format!("{} {}", self.call(depth), from_bits(ty)),
            _ => self.construct(ty, depth),
        }
    }

    /// Code that pushes an `i64`, usually from a call.
    fn call(&mut self, depth: usize) -> String {
        let arguments = TYPES.map(|ty| {
            let depth = if self.choices.below(5) == 0 { depth } else { 0 };
            self.nested(None, |this| this.value(ty, depth))
        });
        let call = match self.choices.below(3) {
            0 => "call $random i32.const 3 i32.and call_indirect (type $callee)".to_owned(),
            _ => format!("call $f{}", self.choices.below(FUNCTIONS)),
        };
        format!(
            "call $chance if (result i64) {} {call} i64.reinterpret_f64 i64.xor
            else global.get $sum end",
            arguments.join(" ")
        )
    }

    fn nested(
        &mut self,
        ty: Option<&'static str>,
        generate: impl Fn(&mut Self) -> String,
    ) -> String {
        let outer = self.labels.len();
        self.labels.extend(ty);
        let code = generate(self);
        self.labels.truncate(outer);
        code
    }

    /// A block, `if`, loop or `try_table` with a parameter and a result of type `ty`.
    fn construct(&mut self, ty: &'static str, depth: usize) -> String {
        let (label, param) = (format!("$l{}", self.labels.len()), self.value(ty, depth));
        let head = format!("{label} (param {ty}) (result {ty})");
        let arm = |this: &mut Self| {
            this.nested(Some(ty), |this| match this.choices.below(3) {
                0 => this.statement(depth),
                _ => format!("{} call $mix {}", to_bits(ty), this.value(ty, depth)),
            })
        };
        let body = arm(self);
        let construct = match self.choices.below(7) {
            0 => format!("block {head} {body} end"),
            1 => format!("call $chance if {head} {body} end"),
            2 => format!("call $chance if {head} {body} else {} end", arm(self)),
            3 | 4 => format!("loop {head} {body} call $chance br_if {label} end"),
            5 => format!(
                "block {head} block $caught (param {ty}) (result i64)
                try_table (param {ty}) (result {ty}) (catch $thrown $caught) {body} end br {label}
                end {} end",
                from_bits(ty)
            ),
            // A cleanup handler, during which the exception stays live.
            _ => format!(
                "block {head} block $caught (param {ty}) (result exnref)
                try_table (param {ty}) (result {ty}) (catch_all_ref $caught) {body} end br {label}
                end local.set $exception {} call $mix local.get $exception throw_ref end",
                self.nested(Some(ty), |this| this.call(depth))
            ),
        };
        format!("{param} {construct}")
    }

    /// Code that leaves the stack as it was.
    fn statement(&mut self, depth: usize) -> String {
        let ty = self.ty();
        let label = self.choices.below(self.labels.len().max(1));
        match (self.choices.below(9), self.labels.get(label).copied()) {
            (0, Some(ty)) => format!("{} call $chance br_if $l{label} drop", self.value(ty, depth)),
            (1, Some(ty)) => format!(
                "block $stay (result {ty}) {} call $chance br_table $stay $l{label} end drop",
                self.value(ty, depth)
            ),
            (2, _) => "call $chance if global.get $sum throw $thrown end".to_owned(),
            (3, _) => {
                let (local, add) = (self.local(ty), if ty == "v128" { "f32x4" } else { ty });
                format!(
                    "i32.const 9 local.set $count loop local.get {local} {} {add}.add
                    local.set {local} local.get $count i32.const 1 i32.sub local.tee $count
                    br_if 0 end",
                    self.value(ty, 0)
                )
            }
            (4, _) => {
                "(call $mix (i64.extend_i32_s (memory.grow (i32.and (call $random) (i32.const 3)))))
                (memory.fill (i32.sub (i32.shl (memory.size) (i32.const 16)) (i32.const 99))
                (call $random) (i32.const 99))"
                    .to_owned()
            }
            (5 | 6, _) => format!("{} local.set {}", self.value(ty, depth), self.local(ty)),
            _ => format!("{} {} call $mix", self.value(ty, depth), to_bits(ty)),
        }
    }
}
