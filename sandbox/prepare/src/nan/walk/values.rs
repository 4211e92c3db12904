//! Builds the dataflow graph for instructions other than control flow, calls and locals.

use manyhands_wasm::operator::NoModule;
use wasmparser::Operator;

use super::state::Walk;
use crate::nan::graph::{BitOp, CLEAN, Need, Node, SignMap, Source};
use crate::nan::operator::{Rule, rule};
use crate::nan::taint::{Lane, Taint};
use crate::nan::transfer::{ConstOp, sign_map};

impl Walk<'_> {
    pub(super) fn visit_value(&mut self, operator: &Operator<'_>) {
        match operator {
            Operator::Drop => {
                self.pop();
            }
            Operator::F32Const { value } => self.push_fixed(Taint::from_f32(*value)),
            Operator::F64Const { value } => self.push_fixed(Taint::from_f64(*value)),
            Operator::V128Const { value } => self.push_value(Source::Constant(*value)),
            Operator::Select | Operator::TypedSelect { .. } => {
                self.pop();
                let (a, b) = self.pop_two();
                self.push_derived(Source::Either { a, b, compared: None });
            }
            _ => self.apply(rule(operator), operator),
        }
    }

    fn push_fixed(&mut self, taint: Taint) {
        if taint == Taint::Clean {
            self.stack.push(CLEAN);
        } else {
            self.push_value(Source::Fixed(taint));
        }
    }

    fn apply(&mut self, rule: Rule, operator: &Operator<'_>) {
        match rule {
            Rule::Plain { need, taint } => self.plain(operator, need, taint),
            Rule::Sign { lane, keep, flip } => self.sign(lane, keep, flip),
            Rule::Pick(lane) => {
                let (a, b) = self.pop_two();
                self.push_derived(Source::Either { a, b, compared: Some(lane) });
            }
            Rule::Splat(lane) => {
                let scalar = self.pop();
                self.push_derived(Source::Splat { scalar, lane });
            }
            Rule::Extract { lane, index } => {
                let x = self.pop();
                self.graph.observe(x, Need::Numbers(lane));
                self.push_derived(Source::Extract { x, lane, index });
            }
            Rule::Replace { lane, index } => {
                let (x, scalar) = self.pop_two();
                self.push_derived(Source::Replace { x, scalar, lane, index });
            }
            Rule::Shuffle(picks) => {
                let (a, b) = self.pop_two();
                self.push_derived(Source::Shuffle { a, b, picks });
            }
            Rule::Bits(op, const_op) => self.bits(op, const_op),
            Rule::Not => {
                let x = self.pop();
                self.push_derived(Source::Not(x));
            }
            Rule::Blend => {
                let mask = self.pop();
                let (a, b) = self.pop_two();
                self.push_derived(Source::Blend { a, b, mask });
            }
        }
    }

    fn plain(&mut self, operator: &Operator<'_>, need: Need, taint: Taint) {
        let (pops, pushes) = operator.operator_arity(&NoModule).unwrap_or_default();
        for operand in self.pop_many(pops as usize) {
            self.graph.observe(operand, need);
        }
        for _ in 0..pushes {
            self.push_fixed(taint);
        }
    }

    fn sign(&mut self, lane: Lane, keep: bool, flip: bool) {
        let x = self.pop();
        let per_lane = |bit| if bit { lane.all_signs() } else { 0 };
        let map = Some(SignMap { keep: per_lane(keep), flip: per_lane(flip) });
        let (f32, f64) = match lane.scalar() {
            Lane::F32 => (map, None),
            _ => (None, map),
        };
        self.push_derived(Source::Signs { x, f32, f64 });
    }

    fn bits(&mut self, op: BitOp, const_op: ConstOp) {
        let (x, y) = self.pop_two();
        let is_ordered = op == BitOp::AndNot;
        let (x, constant) = match (self.graph.source(x), self.graph.source(y)) {
            (_, Source::Constant(value)) => (x, Some(value)),
            (Source::Constant(value), _) if !is_ordered => (y, Some(value)),
            _ => (x, None),
        };
        let map = |lane| constant.and_then(|value| sign_map(value, const_op, lane));
        let (f32, f64) = (map(Lane::F32x4), map(Lane::F64x2));
        if f32.is_some() || f64.is_some() {
            self.push_derived(Source::Signs { x, f32, f64 });
        } else {
            self.push_derived(Source::Bits { x, y, op });
        }
    }

    fn pop_two(&mut self) -> (Node, Node) {
        let second = self.pop();
        (self.pop(), second)
    }
}
