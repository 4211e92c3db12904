//! Keeps LLVM from vectorising loops that mostly move scattered elements, such as those of
//! `TRANSPOSE` and `WHERE`.
//!
//! It would compute their addresses in vectors and then access each lane by itself, which takes
//! about twice as long as the plain loop.

use std::collections::HashMap;

use super::module::{Function, Module, definition, label};
use crate::llvm::{list, values};

/// Flang numbers its own metadata from 0.
const LOOP_HINT: [&str; 2] = [
    "!1000000000 = distinct !{!1000000000, !1000000001}",
    "!1000000001 = !{!\"llvm.loop.vectorize.enable\", i1 false}",
];

/// LLVM reads elements up to this distance with whole vectors.
const STRIDE_MAX: u64 = 4;

/// With more arithmetic for each scattered access, vectors may still pay.
const OPERATIONS_PER_GATHER: usize = 4;

/// How a value changes from one iteration to the next.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Stride {
    Constant(i64),
    /// Fixed, but known only at run time. LLVM adds a copy of the loop for a stride of 1.
    Symbolic,
    Irregular,
}

const INVARIANT: Stride = Stride::Constant(0);

pub(super) fn keep_scalar(module: &mut Module) {
    if module.functions.iter_mut().map(mark_loops).sum::<usize>() > 0 {
        module.globals.extend(LOOP_HINT.map(str::to_owned));
    }
}

/// Returns the number of loops that it has marked.
fn mark_loops(function: &mut Function) -> usize {
    // The labels since the end of the previous loop, so that only innermost loops are found.
    let (mut labels, mut back_edges) = (HashMap::new(), Vec::new());
    for (at, line) in function.body.iter().enumerate() {
        labels.extend(label(line).map(|name| (name, at)));
        let target = line.strip_prefix("br label %").and_then(|it| it.split(',').next());
        if let Some(&start) = target.and_then(|it| labels.get(it)) {
            labels.clear();
            if !line.contains("!llvm.loop") && mostly_gathers(&function.body[start + 1..at]) {
                back_edges.push(at);
            }
        }
    }
    back_edges.iter().for_each(|at| function.body[*at].push_str(", !llvm.loop !1000000000"));
    back_edges.len()
}

/// `lines` start after the label of the loop's header.
fn mostly_gathers(lines: &[String]) -> bool {
    let header_lines = lines.iter().take_while(|it| label(it).is_none()).count();
    // The strides of values, and of the contents of variables.
    let [mut strides, mut contents]: [HashMap<&str, Stride>; 2] = Default::default();
    let (mut gathers, mut operations) = (conditional_stores(lines), 0);
    for (at, (result, operation)) in lines.iter().map(|it| definition(it)).enumerate() {
        let of = |operand: &str| strides.get(operand).copied().unwrap_or(INVARIANT);
        let operands: Vec<&str> = list(operation).0.into_iter().map(last_word).collect();
        let opcode = operation.split(' ').next().unwrap_or_default();
        let stride = match (opcode, &operands[..]) {
            ("phi", _) if at < header_lines => Stride::Constant(1),
            ("load" | "store", [value, address, ..]) => {
                gathers += usize::from(of(address).is_scattered());
                if opcode == "store" {
                    contents.insert(*address, of(value));
                }
                let content = contents.get(address).copied().unwrap_or(INVARIANT);
                if of(address) == INVARIANT { content } else { Stride::Irregular }
            }
            ("add", [a, b, ..]) => of(a).plus(of(b)),
            ("sub", [a, b, ..]) => of(a).plus(of(b).times("-1")),
            ("mul", [a, b, ..]) if of(b) == INVARIANT => of(a).times(b),
            ("mul", [a, b, ..]) if of(a) == INVARIANT => of(b).times(a),
            ("getelementptr" | "sext" | "trunc" | "zext", _) => {
                values(operation).map(of).fold(INVARIANT, Stride::plus)
            }
            _ if values(operation).all(|it| of(it) == INVARIANT) => INVARIANT,
            _ => Stride::Irregular,
        };
        operations += match opcode {
            "fadd" | "fmul" | "fsub" => 1,
            "call" | "fdiv" => OPERATIONS_PER_GATHER + 1,
            _ => 0,
        };
        strides.insert(result, stride);
    }
    gathers > 0 && operations <= OPERATIONS_PER_GATHER * gathers
}

/// Counts the stores to array elements in an `IF` of which one branch is empty.
fn conditional_stores(lines: &[String]) -> usize {
    let (mut condition, mut element, mut in_block, mut total) = ("", None, 0, 0);
    for (result, operation) in lines.iter().map(|it| definition(it)) {
        if operation.starts_with("br i1 ") {
            (condition, in_block) = (operation, 0);
        } else if operation.starts_with("br label ") {
            let next = values(operation).next();
            let is_skipped = values(std::mem::take(&mut condition)).any(|it| Some(it) == next);
            total += if is_skipped { in_block } else { 0 };
        } else if operation.starts_with("getelementptr ") {
            element = Some(result);
        } else if operation.starts_with("store ") {
            in_block += usize::from(values(operation).last() == element);
        }
    }
    total
}

fn last_word(operand: &str) -> &str {
    operand.rsplit(' ').next().unwrap_or_default()
}

impl Stride {
    fn is_scattered(self) -> bool {
        match self {
            Self::Constant(elements) => elements.unsigned_abs() > STRIDE_MAX,
            Self::Symbolic => false,
            Self::Irregular => true,
        }
    }

    fn plus(self, other: Self) -> Self {
        match (self, other) {
            (Self::Constant(a), Self::Constant(b)) => Self::Constant(a.saturating_add(b)),
            (Self::Irregular, _) | (_, Self::Irregular) => Self::Irregular,
            _ => Self::Symbolic,
        }
    }

    /// `factor` is a number, or an invariant value.
    fn times(self, factor: &str) -> Self {
        match (self, factor.parse()) {
            (Self::Constant(a), Ok(b)) => Self::Constant(a.saturating_mul(b)),
            (Self::Constant(a), Err(_)) if a != 0 => Self::Symbolic,
            _ => self,
        }
    }
}
