//! Mutation tests, which show that the comparison detects a missing NaN fix-up.
//!
//! A *fix-up* is the code that preparation inserts to canonicalise one value. Each is disabled in
//! turn, by making its "is this a number?" test always true, as if preparation had wrongly omitted
//! it.

use manyhands_prepare::prepare;
use wasmparser::{Operator, Parser, Payload};

use super::routes::{bodies, module};
use super::{PLAIN, REFERENCE, run};

/// The number of fix-ups, and of those whose removal changed nothing.
#[derive(Debug, Default)]
struct Count {
    fixups: usize,
    undetected: usize,
}

/// Disables, one at a time, the fix-ups on every route from the result of `instruction`.
fn disable_each(instruction: &str, ty: &str) -> Count {
    let mut count = Count::default();
    for body in bodies(instruction, 2, ty, ty) {
        let original = module(&body);
        let prepared = prepare(&original).unwrap();
        let fixups = find_fixups(&prepared.bytes);
        assert_eq!(fixups.len(), prepared.report.nan_points as usize, "{body}");
        let expected = run(&REFERENCE, &original);
        let undetected = fixups
            .iter()
            .filter(|fixup| run(&PLAIN, &fixup.disabled_in(&prepared.bytes)) == expected);
        count.undetected += undetected.count();
        count.fixups += fixups.len();
    }
    count
}

/// The test in a fix-up, which compares a local with itself to detect a NaN.
#[derive(Debug)]
struct Fixup {
    /// The offset of the first operand.
    start: usize,
    /// The offset of the comparison.
    comparison: usize,
    /// The offset after the comparison.
    end: usize,
    is_vector: bool,
}

impl Fixup {
    fn disabled_in(&self, wasm: &[u8]) -> Vec<u8> {
        const NOP: u8 = 0x01;
        const I32_CONST_1: [u8; 2] = [0x41, 1];
        const I8X16_EQ: [u8; 2] = [0xfd, 0x23];
        let mut wasm = wasm.to_vec();
        if self.is_vector {
            // An integer comparison is true in all lanes.
            wasm[self.comparison..self.end].copy_from_slice(&I8X16_EQ);
        } else {
            wasm[self.start..self.end].fill(NOP);
            wasm[self.start..self.start + 2].copy_from_slice(&I32_CONST_1);
        }
        wasm
    }
}

fn find_fixups(wasm: &[u8]) -> Vec<Fixup> {
    let mut fixups = Vec::new();
    for payload in Parser::new(0).parse_all(wasm) {
        let Payload::CodeSectionEntry(body) = payload.unwrap() else { continue };
        let operators = body.get_operators_reader().unwrap().into_iter_with_offsets();
        let operators: Vec<_> = operators.map(Result::unwrap).collect();
        for window in operators.windows(4) {
            let [(first, start), (second, _), (third, comparison), (_, end)] = window else {
                continue;
            };
            let is_vector = match third {
                Operator::F32x4Eq | Operator::F64x2Eq => true,
                Operator::F32Ge | Operator::F64Ge => false,
                _ => continue,
            };
            if matches!(first, Operator::LocalGet { .. }) && first == second {
                let (start, comparison, end) = (*start, *comparison, *end);
                fixups.push(Fixup { start, comparison, end, is_vector });
            }
        }
    }
    fixups
}

#[test]
#[cfg_attr(not(target_arch = "x86_64"), ignore = "the counts assume the NaN bits of x86-64")]
fn every_missing_scalar_fixup_is_detected() {
    for (instruction, ty) in [("f32.add", "f32"), ("f64.div", "f64")] {
        let Count { fixups, undetected } = disable_each(instruction, ty);
        assert!(fixups > 0 && undetected == 0, "{instruction}: {undetected} of {fixups}");
    }
}

/// Some vector fix-ups are redundant: preparation does not track that a mask hides exactly the NaN
/// lanes, or that a shuffle ignores an operand.
#[test]
#[cfg_attr(not(target_arch = "x86_64"), ignore = "the counts assume the NaN bits of x86-64")]
fn most_missing_vector_fixups_are_detected() {
    for instruction in ["f32x4.mul", "f64x2.sub"] {
        let Count { fixups, undetected } = disable_each(instruction, "v128");
        assert!(fixups > 0 && undetected * 5 <= fixups, "{instruction}: {undetected} of {fixups}");
    }
}
