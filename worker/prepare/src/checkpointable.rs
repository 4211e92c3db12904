//! Whether memory, mutable globals and the sandbox's own state are the whole state of a step program.
//!
//! Between two steps the wasm stack is empty. What else could differ from the moment of
//! instantiation? Tables, and whether a passive segment was dropped; so the instructions that change
//! these are refused. References in mutable globals have no bytes, so these are refused too, and exceptions
//! anywhere but in functions. A `start`
//! function would run again when a checkpoint is resumed, on a memory that it does not expect.

use wasmparser::{AbstractHeapType, HeapType, Operator, RefType, ValType};

use crate::features;
use crate::refusal::{Location, Refusal};
use crate::shape::{Shape, malformed};

const TABLES: &str = "tables must stay as they are at the start; keep the state in memory";
const SEGMENTS: &str =
    "segments must stay available; build without passive segments that are dropped";
const REFERENCES: &str = "a reference has no bytes to save; keep an index into a table in memory";
const EXCEPTIONS: &str = "an exception has no bytes to save; catch it in the step that throws it";
const START: &str = "it would run again at each resume; export it as `_initialize` instead";

/// Accepts a step module whose whole state a checkpoint can hold.
pub(crate) fn check(shape: &Shape<'_>) -> Result<(), Refusal> {
    if let Some(offset) = shape.start {
        return Err(refuse("the start section", Location::at(offset), START));
    }
    for (_, ty, offset) in shape.mutable_globals() {
        if matches!(ty.content_type, ValType::Ref(_)) {
            let what = "a mutable global that holds a reference";
            return Err(refuse(what, Location::at(offset), REFERENCES));
        }
    }
    let tables = shape.tables.iter().map(|(ty, offset)| (ty.element_type, offset));
    let globals = shape.globals.iter().filter_map(|(ty, offset)| match ty.content_type {
        ValType::Ref(ty) => Some((ty, offset)),
        _ => None,
    });
    for (ty, offset) in tables.chain(globals) {
        if is_exception(ty) {
            return Err(refuse(
                "an exception outside of functions",
                Location::at(*offset),
                EXCEPTIONS,
            ));
        }
    }
    check_code(shape)
}

fn is_exception(ty: RefType) -> bool {
    matches!(ty.heap_type(), HeapType::Abstract { ty: AbstractHeapType::Exn, .. })
}

fn check_code(shape: &Shape<'_>) -> Result<(), Refusal> {
    for (function, body) in shape.own_functions() {
        let mut operators = body.get_operators_reader().map_err(|e| malformed(&e))?;
        while !operators.eof() {
            let (operator, offset) = operators.read_with_offset().map_err(|e| malformed(&e))?;
            if let Some(advice) = advice_against(&operator) {
                let what = features::name(&operator);
                return Err(refuse(&what, Location::inside(function, offset), advice));
            }
        }
    }
    Ok(())
}

fn advice_against(operator: &Operator<'_>) -> Option<&'static str> {
    match operator {
        Operator::TableSet { .. }
        | Operator::TableGrow { .. }
        | Operator::TableFill { .. }
        | Operator::TableCopy { .. }
        | Operator::TableInit { .. } => Some(TABLES),
        Operator::ElemDrop { .. } | Operator::DataDrop { .. } => Some(SEGMENTS),
        _ => None,
    }
}

fn refuse(what: &str, place: Location, advice: &'static str) -> Refusal {
    Refusal::NotCheckpointable { what: what.to_owned(), place, advice }
}
