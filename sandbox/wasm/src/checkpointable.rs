//! Checks that a checkpoint can capture the entire state of a step program.
//!
//! A checkpoint stores memory, mutable globals and the sandbox's state; the call stack is empty
//! between steps. A module is therefore refused if it modifies tables, drops passive segments, or
//! stores references in mutable globals or exceptions in any global or table. A `start` function is
//! refused too, because it would run again on every resume, on memory that it does not expect.

use wasmparser::{AbstractHeapType, HeapType, Operator, RefType, ValType};

use crate::features;
use crate::info::ModuleInfo;
use crate::refusal::{Location, Refusal};

// Part of `Refusal` messages, which are hashed into votes and must not change.
const TABLES: &str = "tables must stay as they are at the start; keep the state in memory";
const SEGMENTS: &str =
    "segments must stay available; build without passive segments that are dropped";
const REFERENCES: &str = "a reference has no bytes to save; keep an index into a table in memory";
const EXCEPTIONS: &str = "an exception has no bytes to save; catch it in the step that throws it";
const START: &str = "it would run again at each resume; export it as `_initialize` instead";

/// Checks a step program's declarations and code for state that a checkpoint cannot store.
pub fn check(info: &ModuleInfo<'_>) -> Result<(), Refusal> {
    if let Some(offset) = info.start_offset {
        return Err(refuse("the start section", Location::at(offset), START));
    }
    for (_, ty, offset) in info.mutable_globals() {
        if matches!(ty.content_type, ValType::Ref(_)) {
            let subject = "a mutable global that holds a reference";
            return Err(refuse(subject, Location::at(offset), REFERENCES));
        }
    }
    let tables = info.tables.iter().map(|(ty, offset)| (ty.element_type, offset));
    let globals = info.globals.iter().filter_map(|(ty, offset)| match ty.content_type {
        ValType::Ref(ty) => Some((ty, offset)),
        _ => None,
    });
    for (ty, offset) in tables.chain(globals) {
        if is_exception(ty) {
            let subject = "an exception outside of functions";
            return Err(refuse(subject, Location::at(*offset), EXCEPTIONS));
        }
    }
    check_code(info)
}

fn is_exception(ty: RefType) -> bool {
    matches!(ty.heap_type(), HeapType::Abstract { ty: AbstractHeapType::Exn, .. })
}

fn check_code(info: &ModuleInfo<'_>) -> Result<(), Refusal> {
    for (function, body) in info.defined_functions() {
        for operator in body.get_operators_reader()?.into_iter_with_offsets() {
            let (operator, offset) = operator?;
            if let Some(advice) = advice_for(&operator) {
                let subject = features::instruction_name(&operator);
                return Err(refuse(&subject, Location::inside(function, offset), advice));
            }
        }
    }
    Ok(())
}

fn advice_for(operator: &Operator<'_>) -> Option<&'static str> {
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

fn refuse(subject: &str, place: Location, advice: &'static str) -> Refusal {
    Refusal::NotCheckpointable { what: subject.to_owned(), place, advice }
}
