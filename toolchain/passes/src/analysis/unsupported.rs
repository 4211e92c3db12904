//! Finds calls that always fail in the sandbox: threads, network connections and child processes.
//! They only return an error code, so the program may continue without reporting the failure.

use std::collections::BTreeMap;

use manyhands_wasm::info::ModuleInfo;
use manyhands_wasm::names;
use memchr::memmem;
use wasmparser::TypeRef;

use crate::wasm::call_graph::{self, FlowOp};

const THREADS: &str = "threads";

/// Strings in the data or function names of modules linked by `manyhands cc`, whose C library
/// supports threads.
const CC_MARKERS: [&str; 4] =
    ["manyhands: null pointer", "MANYHANDS_STRICT", "MANYHANDS_SUCCESS", "manyhands_give_up"];

/// The function with which the 64-bit C library of `manyhands cc` runs file commands.
const SHELL: &str = "manyhands_run_commands";

/// Unsupported libc and WASI functions, each with the capability that it needs.
const UNSUPPORTED: [(&str, &str); 18] = [
    ("pthread_create", THREADS),
    ("thrd_create", THREADS),
    ("socket", "connections"),
    ("connect", "connections"),
    ("bind", "connections"),
    ("getaddrinfo", "connections"),
    ("gethostbyname", "connections"),
    ("sock_accept", "connections"),
    ("sock_recv", "connections"),
    ("sock_send", "connections"),
    ("fork", "other processes"),
    ("vfork", "other processes"),
    ("execv", "other processes"),
    ("execve", "other processes"),
    ("execvp", "other processes"),
    ("posix_spawn", "other processes"),
    ("popen", "other processes"),
    ("system", "other processes"),
];

/// A call that always fails in the sandbox.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnsupportedCall {
    /// The missing capability, such as `threads`.
    pub what: &'static str,
    /// The unsupported function.
    pub called: &'static str,
    /// The name of the first function that calls it.
    pub caller: String,
}

/// Finds one call to each unsupported function. Only WASI imports can be recognised in a module
/// without function names.
#[must_use]
pub fn unsupported_calls(wasm: &[u8]) -> Vec<UnsupportedCall> {
    let info = ModuleInfo::read_partial(wasm);
    let mut unsupported = unsupported_functions(wasm, &info);
    if unsupported.values().any(|(_, needs)| *needs == THREADS) && is_linked_by_cc(wasm) {
        unsupported.retain(|_, (_, needs)| *needs != THREADS);
    }
    // That library runs some commands itself, and reports the others when they are tried.
    if memmem::find(wasm, SHELL.as_bytes()).is_some() {
        unsupported.retain(|_, (name, _)| *name != "system");
    }
    let mut calls: BTreeMap<&str, UnsupportedCall> = BTreeMap::new();
    // Unsupported functions may call each other; only the outermost call is reported.
    for (caller, body) in info.defined_functions().filter(|(f, _)| !unsupported.contains_key(f)) {
        for op in call_graph::read_flow_partial(body) {
            let FlowOp::Call(index) = op else { continue };
            let Some((called, capability)) = unsupported.get(&index).copied() else { continue };
            let call = || UnsupportedCall {
                what: capability,
                called,
                caller: names::describe(wasm, caller),
            };
            calls.entry(called).or_insert_with(call);
        }
    }
    calls.into_values().collect()
}

fn is_linked_by_cc(wasm: &[u8]) -> bool {
    let text = String::from_utf8_lossy(wasm);
    CC_MARKERS.iter().any(|marker| text.contains(marker))
}

/// Maps function indices to their entries in [`UNSUPPORTED`].
fn unsupported_functions(
    wasm: &[u8],
    info: &ModuleInfo<'_>,
) -> BTreeMap<u32, (&'static str, &'static str)> {
    let lookup = |name: &str| UNSUPPORTED.into_iter().find(|(function, _)| *function == name);
    let imports = info.imports.iter().filter(|import| matches!(import.ty, TypeRef::Func(_)));
    let names = (0..).zip(imports.map(|import| import.name)).chain(names::functions(wasm));
    names.filter_map(|(index, name)| Some((index, lookup(name)?))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn find_calls(text: &str) -> Vec<(&'static str, &'static str, String)> {
        let calls = unsupported_calls(&wat::parse_str(text).unwrap()).into_iter();
        calls.map(|call| (call.what, call.called, call.caller)).collect()
    }

    #[test]
    fn unsupported_calls_are_reported_with_their_caller() {
        let module = r#"(module
            (import "wasi_snapshot_preview1" "sock_accept"
                (func $accept (param i32 i32 i32) (result i32)))
            (func $pthread_create (result i32) (i32.const 6))
            (func $start_workers (drop (call $pthread_create)))
            (func $again (drop (call $pthread_create)))
            (func $serve (drop (call $accept (i32.const 0) (i32.const 0) (i32.const 0))))
            (func $fork))"#;
        assert_eq!(
            find_calls(module),
            [
                ("threads", "pthread_create", "start_workers".to_owned()),
                ("connections", "sock_accept", "serve".to_owned()),
            ]
        );
    }

    #[test]
    fn threads_are_supported_in_modules_linked_by_cc() {
        let module = |extra: &str| {
            find_calls(&format!(
                "(module (func $pthread_create) (func $fork) (memory 1) {extra}
                (func $manyhands_step (call $pthread_create) (call $fork)))"
            ))
        };
        assert_eq!(module("").len(), 2);
        for marker in [r#"(data (i32.const 0) "MANYHANDS_STRICT")"#, "(func $manyhands_give_up)"] {
            assert_eq!(module(marker), [("other processes", "fork", "manyhands_step".to_owned())]);
        }
    }

    #[test]
    fn imports_are_reported_in_a_module_without_names() {
        let module = r#"(module
            (import "wasi_snapshot_preview1" "sock_send" (func (param i32) (result i32)))
            (func (drop (call 0 (i32.const 0)))))"#;
        assert_eq!(find_calls(module), [("connections", "sock_send", "function 1".to_owned())]);
        assert_eq!(unsupported_calls(b"no module"), []);
    }
}
