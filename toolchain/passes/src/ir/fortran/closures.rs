//! Lets an internal procedure be an argument or the target of a pointer.
//!
//! Such a procedure needs its host's frame. Native code writes a trampoline to the stack, which
//! WebAssembly cannot execute. Here the upper half of the 64-bit function pointer holds the frame's
//! address. Each indirect call stores its pointer in [`CALLED_POINTER`], where a thunk finds it.

use std::collections::BTreeSet;

use super::module::{Function, Module, call, definition};
use crate::ir::markers::CALLED_POINTER;
use crate::llvm::{Signature, is_instruction, words};

pub(super) fn replace_trampolines(module: &mut Module) {
    let mut procedures = BTreeSet::new();
    for function in &mut module.functions {
        function.replace(|index, line| {
            let (call, name) = (call(line)?, format!("%closure.{index}"));
            match (call.name, call.items.as_slice()) {
                ("@llvm.init.trampoline", [buffer, procedure, frame]) => {
                    procedures.insert(procedure.strip_prefix("ptr ")?.to_owned());
                    Some(vec![
                        format!("{name}.frame = ptrtoint {frame} to i64"),
                        format!("{name}.upper = shl i64 {name}.frame, 32"),
                        format!("{name}.lower = ptrtoint {procedure}.thunk to i64"),
                        format!("{name} = xor i64 {name}.upper, {name}.lower"),
                        format!("store i64 {name}, {buffer}, align 1"),
                    ])
                }
                ("@llvm.adjust.trampoline", [buffer]) => {
                    Some(vec![format!("{} = load ptr, {buffer}, align 1", definition(line).0)])
                }
                _ => None,
            }
        });
    }
    let headers = module.functions.iter().filter_map(|it| Signature::find(&it.header));
    let thunks: Vec<_> = headers.filter(|it| procedures.contains(it.name)).map(thunk).collect();
    if !thunks.is_empty() {
        module.globals.push(format!("@{CALLED_POINTER} = weak global i64 0"));
    }
    module.functions.extend(thunks);
}

/// Whether `line` still makes a trampoline.
pub(super) fn is_missed(line: &str) -> bool {
    let is_trampoline = |it: &str| it.starts_with("@llvm.") && it.contains(".trampoline");
    is_instruction(line) && words(line).any(is_trampoline)
}

/// A function that calls `procedure`, and supplies its last argument.
fn thunk(mut procedure: Signature<'_>) -> Function {
    let (result, name) = (procedure.result(), procedure.name);
    procedure.items.pop();
    let header =
        format!("define internal {result} {name}.thunk({}) {{", procedure.items.join(", "));
    procedure.items.push("ptr %frame");
    let call = format!("call {result} {name}({})", procedure.items.join(", "));
    let mut body = vec![
        "entry:".to_owned(),
        format!("%pointer = load i64, ptr @{CALLED_POINTER}"),
        "%upper = lshr i64 %pointer, 32".to_owned(),
        "%frame = inttoptr i64 %upper to ptr".to_owned(),
    ];
    body.extend(match result {
        "void" => [call, "ret void".to_owned()],
        _ => [format!("%result = {call}"), format!("ret {result} %result")],
    });
    Function { header, body }
}
