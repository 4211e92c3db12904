//! Generates random programs with many kinds of loops, induction variables and loop exits.

use std::fmt::Write;

use rand_chacha::ChaCha8Rng;
use rand_core::{Rng, SeedableRng};

const LOCALS: u32 = 4;

/// The text of a command, with exceptions if `throws` is set. It may never terminate.
pub(crate) fn program(seed: u64, throws: bool) -> String {
    let rng = ChaCha8Rng::seed_from_u64(seed);
    let mut generator =
        Generator { rng, out: String::new(), depth: 0, budget: 40, throws, callee: None };
    let tags = if throws { "(tag $a) (tag $b)" } else { "" };
    let mut functions = String::new();
    for name in ["$leaf", "$middle"] {
        let body = generator.function();
        let call = if name == "$middle" { "(call $leaf)" } else { "" };
        write!(functions, "(func {name} {LOCALS_TEXT} {call} {body})").unwrap();
        generator.callee = Some(name);
    }
    let body = generator.function();
    format!(
        r#"(module (memory (export "memory") 1) {tags} (global (mut i32) (i32.const 7)) {functions}
        (func (export "_start") {LOCALS_TEXT} (call $middle) {body}))"#
    )
}

const LOCALS_TEXT: &str = "(local i32 i32 i32 i32) (local i64 i64 i64 i64)";

struct Generator {
    rng: ChaCha8Rng,
    out: String,
    depth: u32,
    budget: u32,
    throws: bool,
    /// The previously generated function, which may be called.
    callee: Option<&'static str>,
}

impl Generator {
    fn below(&mut self, bound: u32) -> u32 {
        self.rng.next_u32() % bound
    }

    fn function(&mut self) -> String {
        self.budget = 40;
        self.depth = 0;
        self.statements();
        std::mem::take(&mut self.out)
    }

    fn statements(&mut self) {
        for _ in 0..1 + self.below(4) {
            if self.budget == 0 {
                return;
            }
            self.budget -= 1;
            self.statement();
        }
    }

    fn statement(&mut self) {
        if self.throws && self.below(4) == 0 {
            return self.exception();
        }
        match self.below(if self.depth > 5 { 8 } else { 14 }) {
            0..3 => self.assign(),
            3 => self.emit("(drop (f64.sqrt (f64.const 2)))"),
            4 => self.branch(),
            5 => self.store(),
            6 => self.emit("(global.set 0 (i32.mul (global.get 0) (i32.const 69069)))"),
            7 => self.branch(),
            8 => self.nest("block"),
            9 => self.if_else(),
            10 => self.br_table(),
            _ => self.counting_loop(),
        }
    }

    fn emit(&mut self, text: &str) {
        self.out.push_str(text);
        self.out.push('\n');
    }

    /// The index and type of a random local.
    fn local(&mut self) -> (u32, &'static str) {
        let (local, is_wide) = (self.below(LOCALS), self.below(4) == 0);
        if is_wide { (local + LOCALS, "i64") } else { (local, "i32") }
    }

    fn assign(&mut self) {
        let (local, ty) = self.local();
        let value = self.value(ty);
        self.emit(&format!("(local.set {local} {value})"));
    }

    fn store(&mut self) {
        let (local, ty) = self.local();
        let address = self.below(1000) * 8;
        self.emit(&format!("({ty}.store (i32.const {address}) (local.get {local}))"));
    }

    fn value(&mut self, ty: &str) -> String {
        let source = self.below(LOCALS) + if ty == "i64" { LOCALS } else { 0 };
        let number = self.number();
        match self.below(5) {
            0 => format!("({ty}.const {number})"),
            1 => format!("({ty}.mul (local.get {source}) ({ty}.const {number}))"),
            2 => format!("({ty}.load (i32.and (global.get 0) (i32.const 8184)))"),
            3 => format!("({ty}.sub (local.get {source}) ({ty}.const {number}))"),
            _ => format!("({ty}.add (local.get {source}) ({ty}.const {number}))"),
        }
    }

    fn number(&mut self) -> i64 {
        const EDGES: [i64; 12] =
            [0, 1, -1, 2, 3, 4, -4, 7, 12, 0x4000_0000, -0x8000_0000, 0x7fff_ffff];
        EDGES[self.below(12) as usize]
    }

    fn condition(&mut self) -> String {
        const KINDS: [&str; 10] =
            ["eq", "ne", "lt_s", "lt_u", "gt_s", "gt_u", "le_s", "le_u", "ge_s", "ge_u"];
        let (local, ty) = self.local();
        let kind = KINDS[self.below(10) as usize];
        let other = match self.below(3) {
            0 => format!("(local.get {})", self.below(LOCALS) + if ty == "i64" { 4 } else { 0 }),
            _ => format!("({ty}.const {})", self.number()),
        };
        match self.below(6) {
            0 if ty == "i32" => format!("(local.get {local})"),
            1 => format!("({ty}.eqz (local.get {local}))"),
            2 => "(i32.and (global.get 0) (i32.const 64))".to_owned(),
            _ => format!("({ty}.{kind} (local.get {local}) {other})"),
        }
    }

    fn branch(&mut self) {
        let depth = self.below(self.depth + 1);
        let condition = self.condition();
        match self.below(5) {
            0 => self.emit(&format!("(if {condition} (then (br {})))", depth + 1)),
            1 => self.emit(&format!("(if {condition} (then (return)))")),
            _ => self.emit(&format!("(br_if {depth} {condition})")),
        }
    }

    fn exception(&mut self) {
        let tag = ["$a", "$b"][self.below(2) as usize];
        match (self.below(4), self.callee) {
            (0, _) | (1, None) => {
                let condition = self.condition();
                self.emit(&format!("(if {condition} (then (throw {tag})))"));
            }
            (1, Some(callee)) => self.emit(&format!("(call {callee})")),
            (kind, _) if self.depth < 6 => {
                let clause = if kind == 2 { "catch_all" } else { &format!("catch {tag}") };
                self.emit(&format!("(block (try_table ({clause} 0)"));
                self.depth += 2;
                self.statements();
                self.depth -= 2;
                self.emit("))");
            }
            _ => {}
        }
    }

    fn br_table(&mut self) {
        let (a, b) = (self.below(self.depth + 1), self.below(self.depth + 1));
        self.emit("(block");
        self.emit(&format!("(br_table 0 {} {} (global.get 0)))", a + 1, b + 1));
    }

    fn nest(&mut self, kind: &str) {
        self.emit(&format!("({kind}"));
        self.depth += 1;
        self.statements();
        self.depth -= 1;
        self.emit(")");
    }

    fn if_else(&mut self) {
        let condition = self.condition();
        self.emit(&format!("(if {condition}"));
        self.depth += 1;
        for arm in ["then", "else"] {
            self.emit(&format!("({arm}"));
            self.statements();
            self.emit(")");
        }
        self.depth -= 1;
        self.emit(")");
    }

    /// A loop with an induction variable, which usually controls its exit.
    fn counting_loop(&mut self) {
        const STEPS: [i64; 10] = [1, -1, 3, -5, 4, 12, -8, 0x4000_0000, -0x8000_0000, 7];
        let (local, ty) = self.local();
        let step = STEPS[self.below(10) as usize];
        let bound = step.wrapping_mul(i64::from(self.below(40)));
        if self.below(3) > 0 {
            let source = self.number();
            self.emit(&format!("(local.set {local} ({ty}.const {source}))"));
        }
        self.emit("(loop");
        self.depth += 1;
        let updates_first = self.below(2) == 0;
        if !updates_first {
            self.statements();
        }
        self.emit(&format!(
            "(local.set {local} ({ty}.add (local.get {local}) ({ty}.const {step})))"
        ));
        if updates_first || self.below(3) == 0 {
            self.statements();
        }
        let bound = if ty == "i32" { (bound << 32) >> 32 } else { bound };
        let condition = match self.below(4) {
            0 => self.condition(),
            1 => format!("({ty}.lt_s (local.get {local}) ({ty}.const {bound}))"),
            _ => format!("({ty}.ne (local.get {local}) ({ty}.const {bound}))"),
        };
        self.emit(&format!("(br_if 0 {condition})"));
        if self.below(3) == 0 {
            self.statements();
        }
        self.depth -= 1;
        self.emit(")");
    }
}
