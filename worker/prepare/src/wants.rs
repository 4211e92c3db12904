//! Finds calls that fail in the sandbox: threads, connections and other processes. They return an
//! error number, and the program may continue without telling its user.

use std::collections::BTreeMap;

use wasmparser::TypeRef;

use crate::call_graph::{self, Step};
use crate::names;
use crate::shape::{self, Shape};

const THREADS: &str = "threads";

/// Texts in the data or the function names of modules that `manyhands cc` linked. Its C library has
/// threads.
const CC_MARKERS: [&str; 4] =
    ["manyhands: null pointer", "MANYHANDS_STRICT", "MANYHANDS_SUCCESS", "manyhands_give_up"];

/// Functions of C libraries and of WASI, and what they are for.
const FOREIGN: [(&str, &str); 18] = [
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

/// A call that cannot work.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Want {
    /// What the program wants, such as `threads`.
    pub what: &'static str,
    /// What it calls for that.
    pub called: &'static str,
    /// The first function that does so, as the module calls it.
    pub caller: String,
}

/// Finds such calls by the names in a module; of one without names, only those of WASI. Each function is told once.
#[must_use]
pub fn wants(wasm: &[u8]) -> Vec<Want> {
    let shape = shape::read_partial(wasm);
    let mut foreign = foreign(wasm, &shape);
    if foreign.values().any(|(_, what)| *what == THREADS) && is_linked_by_cc(wasm) {
        foreign.retain(|_, (_, what)| *what != THREADS);
    }
    let mut found: BTreeMap<&str, Want> = BTreeMap::new();
    // One of them may call another; only the outermost call is reported.
    for (caller, body) in shape.own_functions().filter(|(it, _)| !foreign.contains_key(it)) {
        for step in call_graph::readable_steps(body) {
            let Step::Call(index) = step else { continue };
            let Some((called, what)) = foreign.get(&index).copied() else { continue };
            let want = || Want { what, called, caller: names::describe(wasm, caller) };
            found.entry(called).or_insert_with(want);
        }
    }
    found.into_values().collect()
}

fn is_linked_by_cc(wasm: &[u8]) -> bool {
    let text = String::from_utf8_lossy(wasm);
    CC_MARKERS.iter().any(|marker| text.contains(marker))
}

/// The functions of [`FOREIGN`] that a module has, by their index.
fn foreign(wasm: &[u8], shape: &Shape<'_>) -> BTreeMap<u32, (&'static str, &'static str)> {
    let known = |name: &str| FOREIGN.into_iter().find(|(known, _)| *known == name);
    let imports = shape.imports.iter().filter(|import| matches!(import.ty, TypeRef::Func(_)));
    let names = (0..).zip(imports.map(|import| import.name)).chain(names::functions(wasm));
    names.filter_map(|(index, name)| Some((index, known(name)?))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn wants_of(text: &str) -> Vec<(&'static str, &'static str, String)> {
        let found = wants(&wat::parse_str(text).unwrap()).into_iter();
        found.map(|Want { what, called, caller }| (what, called, caller)).collect()
    }

    #[test]
    fn calls_that_cannot_work_are_told_with_their_caller() {
        let module = r#"(module
            (import "wasi_snapshot_preview1" "sock_accept"
                (func $accept (param i32 i32 i32) (result i32)))
            (func $pthread_create (result i32) (i32.const 6))
            (func $start_workers (drop (call $pthread_create)))
            (func $again (drop (call $pthread_create)))
            (func $serve (drop (call $accept (i32.const 0) (i32.const 0) (i32.const 0))))
            (func $fork))"#;
        assert_eq!(
            wants_of(module),
            [
                ("threads", "pthread_create", "start_workers".to_owned()),
                ("connections", "sock_accept", "serve".to_owned()),
            ]
        );
    }

    #[test]
    fn threads_work_in_modules_of_manyhands_cc() {
        let module = |extra: &str| {
            wants_of(&format!(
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
    fn a_module_without_names_tells_what_it_imports() {
        let module = r#"(module
            (import "wasi_snapshot_preview1" "sock_send" (func (param i32) (result i32)))
            (func (drop (call 0 (i32.const 0)))))"#;
        assert_eq!(wants_of(module), [("connections", "sock_send", "function 1".to_owned())]);
        assert_eq!(wants(b"no module"), []);
    }
}
