//! Tests the errors for modules that do not match the expected interpreter.

use super::*;

const SOURCE: Source<'_> = Source { warm: "import numpy", step: "compute()" };

const EXIT: &str = r#"(import "wasi_snapshot_preview1" "proc_exit" (func (param i32)))"#;
const MEMORY: &str = r#"(memory (export "memory") 1)"#;

fn transform(parts: &[&str], interpreter: Interpreter) -> Result<Vec<u8>, InterpreterError> {
    warm(&wat::parse_str(format!("(module {})", parts.concat())).unwrap(), interpreter, SOURCE)
}

#[test]
fn error_names_the_missing_item() {
    let start = r#"(func (export "_initialize"))"#;
    let allocate = r#"(func (export "host_alloc") (param i32) (result i32) unreachable)"#;
    // `turn` is the interpreter's export that runs source code.
    let run = r#"(func (export "turn") (param i32 i32) (result i32) unreachable)"#;
    let run_without_result = r#"(func (export "turn") (param i32 i32))"#;
    let library = |parts: &[&str]| transform(parts, Interpreter::Library).unwrap_err().to_string();
    for (parts, missing) in [
        (vec![], "export `memory`"),
        (vec![MEMORY], "import `proc_exit`"),
        (vec![EXIT, MEMORY], "export `_initialize`"),
        (vec![EXIT, MEMORY, start], "export `host_alloc`"),
        (vec![EXIT, MEMORY, start, allocate], "export `turn`"),
        (vec![EXIT, MEMORY, start, allocate, run_without_result], "export `turn`"),
    ] {
        let message = library(&parts);
        assert!(message.ends_with(&format!("file has no {missing}")), "{message}");
    }
    assert!(transform(&[EXIT, MEMORY, start, allocate, run], Interpreter::Library).is_ok());
    assert!(warm(b"no module", Interpreter::Library, SOURCE).is_err());
}

#[test]
fn function_indices_of_another_build_are_refused() {
    let stack = "(global (mut i32) (i32.const 4096))";
    let main = "(func unreachable)";
    let run = "(func (param i32 i32) (result i32) unreachable)";
    let start = r#"(func (export "_start") (call 1))"#;
    let program = |parts: &[&str], run| transform(parts, Interpreter::Program { main: 1, run });
    let complete = [EXIT, MEMORY, stack, main, run, start];
    assert!(program(&complete, 2).is_ok());
    // An import, a function of the wrong type, and an index that is out of range.
    for wrong_index in [0, 1, 9] {
        let missing = InterpreterError::Lacks("function that runs source code");
        assert_eq!(program(&complete, wrong_index), Err(missing));
    }
    let no_stack = program(&[EXIT, MEMORY, main, run, start], 2);
    assert_eq!(no_stack, Err(InterpreterError::Lacks("stack pointer")));
    let empty_start = r#"(func (export "_start"))"#;
    let no_call = program(&[EXIT, MEMORY, stack, main, run, empty_start], 2);
    assert_eq!(no_call, Err(InterpreterError::Lacks("call to the main function in `_start`")));
    let no_start = program(&[EXIT, MEMORY, stack, main, run], 2);
    assert_eq!(no_start, Err(InterpreterError::Lacks("export `_start`")));
}

#[test]
fn unknown_import_must_return_i32() {
    let import = r#"(import "host" "time" (func (result f64)))"#;
    let missing = InterpreterError::Lacks("`i32` error code for an unsupported import");
    assert_eq!(transform(&[import, EXIT, MEMORY], Interpreter::Library), Err(missing));
}
