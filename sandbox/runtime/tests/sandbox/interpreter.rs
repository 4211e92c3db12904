//! Tests the rewriting of an interpreter into a step program with a warm-up phase, and the
//! enlargement of its stack.

use manyhands_passes::interpreter::{Interpreter, Source, warm};
use manyhands_passes::stack;
use manyhands_prepare::{Kind, abi, prepare};
use wasmtime::{Engine, Error, Instance, Linker, Module, Store, Val};

/// The code that both test interpreters share. It "interprets" source by appending it to a
/// transcript at address 100, and fails if the source starts with `!`. The word at address 0 holds
/// the length of the transcript, and the word at 8 the result of calling an unknown import.
const SHARED_CODE: &str = r#"
  (import "host" "call" (func $call (param i32 i32 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "sched_yield" (func $yield (result i32)))
  (import "wasi_snapshot_preview1" "proc_exit" (func $exit (param i32)))
  (memory (export "memory") 1)
  (global $stack (mut i32) (i32.const 65536))
  (table funcref (elem $call $yield $interpret))
  (type $host_call (func (param i32 i32 i32 i32) (result i32)))
  (func $append (param $byte i32)
    (i32.store8 offset=100 (i32.load (i32.const 0)) (local.get $byte))
    (i32.store (i32.const 0) (i32.add (i32.load (i32.const 0)) (i32.const 1))))
  (func $interpret (param $at i32) (param $length i32) (result i32)
    (i32.store (i32.const 8)
      (call_indirect (type $host_call)
        (i32.const 0) (i32.const 0) (i32.const 0) (i32.const 0) (i32.const 0)))
    (if (i32.eq (i32.load8_u (local.get $at)) (i32.const 33)) (then (return (i32.const -1))))
    (block $done (loop $next
      (br_if $done (i32.eqz (local.get $length)))
      (call $append (i32.load8_u (local.get $at)))
      (local.set $at (i32.add (local.get $at) (i32.const 1)))
      (local.set $length (i32.sub (local.get $length) (i32.const 1)))
      (br $next)))
    (i32.const 0))"#;

/// An interpreter with a library interface, whose export `turn` runs source code. It writes `>` at
/// start-up.
const LIBRARY: &str = r#"
  (func (export "_initialize") (call $append (i32.const 62)))
  (func (export "host_alloc") (param i32) (result i32) (i32.const 32768))
  (func (export "turn") (param i32 i32) (result i32)
    (call $interpret (local.get 0) (local.get 1)))"#;

/// An interpreter that is a command. It writes `>`, allocates a stack frame, and calls `$main`.
const PROGRAM: &str = r#"
  (func $main (param i32) (result i32) unreachable)
  (func $run (param $at i32) (param i32) (result i32) (local $end i32)
    (if (local.get 1) (then unreachable))
    (local.set $end (local.get $at))
    (loop $next
      (local.set $end (i32.add (local.get $end) (i32.const 1)))
      (br_if $next (i32.load8_u (local.get $end))))
    (call $interpret (local.get $at) (i32.sub (local.get $end) (local.get $at))))
  (func (export "_start")
    (global.set $stack (i32.sub (global.get $stack) (i32.const 64)))
    (call $append (i32.const 62))
    (call $exit (call $main (i32.const 1))))"#;

/// `$main` and `$run` are functions 5 and 6: three imports and two shared functions precede them.
fn interpreters() -> [(Vec<u8>, Interpreter); 2] {
    let module =
        |entry_points| wat::parse_str(format!("(module {SHARED_CODE} {entry_points})")).unwrap();
    [
        (module(LIBRARY), Interpreter::Library),
        (module(PROGRAM), Interpreter::Program { main: 5, run: 6 }),
    ]
}

fn prepare_interpreter(wasm: &[u8], interpreter: Interpreter, source: Source<'_>) -> Vec<u8> {
    let prepared = prepare(&warm(wasm, interpreter, source).unwrap()).unwrap();
    assert_eq!(prepared.report.kind, Kind::Step);
    prepared.bytes
}

struct Guest {
    store: Store<()>,
    instance: Instance,
}

impl Guest {
    fn new(wasm: &[u8]) -> Self {
        let engine = Engine::default();
        let module = Module::new(&engine, wasm).unwrap();
        let mut linker = Linker::new(&engine);
        linker.func_wrap(abi::WASI, "sched_yield", || 0_i32).unwrap();
        let exit = |code: i32| Err::<(), _>(Error::msg(format!("exit {code}")));
        linker.func_wrap(abi::WASI, "proc_exit", exit).unwrap();
        let mut store = Store::new(&engine, ());
        let instance = linker.instantiate(&mut store, &module).unwrap();
        Self { store, instance }
    }

    fn call(&mut self, name: &str) -> Result<Vec<Val>, Error> {
        let function = self.instance.get_func(&mut self.store, name).unwrap();
        let mut results = vec![Val::I32(0); function.ty(&self.store).results().len()];
        function.call(&mut self.store, &[], &mut results)?;
        Ok(results)
    }

    fn memory(&mut self) -> &mut [u8] {
        self.instance.get_memory(&mut self.store, "memory").unwrap().data_mut(&mut self.store)
    }

    fn word(&mut self, address: usize) -> i32 {
        i32::from_le_bytes(self.memory()[address..address + 4].try_into().unwrap())
    }

    fn transcript(&mut self) -> String {
        let length = usize::try_from(self.word(0)).unwrap();
        String::from_utf8(self.memory()[100..100 + length].to_vec()).unwrap()
    }

    fn stack_pointer(&mut self) -> Option<i32> {
        let name = abi::global_export(0);
        self.instance.get_global(&mut self.store, &name).unwrap().get(&mut self.store).i32()
    }
}

#[test]
fn units_start_from_the_memory_after_warm_up() {
    let source = Source { warm: "import math;", step: "compute" };
    for (wasm, interpreter) in interpreters() {
        let wasm = prepare_interpreter(&wasm, interpreter, source);
        let mut warmed = Guest::new(&wasm);
        warmed.call("_initialize").unwrap();
        assert_eq!((warmed.transcript().as_str(), warmed.stack_pointer()), (">", Some(65_536)));
        warmed.call("manyhands_warm").unwrap();
        assert_eq!(
            (warmed.transcript().as_str(), warmed.stack_pointer()),
            (">import math;", Some(65_536))
        );
        for _ in 0..2 {
            let mut unit = Guest::new(&wasm);
            unit.memory().copy_from_slice(warmed.memory());
            let results = unit.call("manyhands_step").unwrap();
            assert_eq!(results[0].i32(), Some(1), "a unit is one step");
            assert_eq!(unit.transcript(), ">import math;compute");
            assert_eq!(unit.stack_pointer(), Some(65_536));
            assert_eq!(unit.word(8), -1, "an unknown import returns -1");
        }
    }
}

#[test]
fn enlarged_stack_holds_deep_calls_and_traps_before_the_heap() {
    // Each call fills a 1 KiB frame. The original stack fits four.
    let survives_recursion = |depth: u32| {
        let wat = format!(
            r#"(module (memory (export "memory") 1) (global $stack (mut i32) (i32.const 4096))
            (func $nest (param $n i32)
              (global.set $stack (i32.sub (global.get $stack) (i32.const 1024)))
              (memory.fill (global.get $stack) (i32.const 255) (i32.const 1024))
              (if (local.get $n) (then (call $nest (i32.sub (local.get $n) (i32.const 1)))))
              (global.set $stack (i32.add (global.get $stack) (i32.const 1024))))
            (func (export "_start") (call $nest (i32.const {depth}))))"#
        );
        let enlarged = stack::enlarge(&wat::parse_str(wat).unwrap(), 2).unwrap().unwrap();
        let mut guest = Guest::new(&prepare(&enlarged).unwrap().bytes);
        let returned = guest.call("_start").is_ok();
        assert!(guest.memory()[..65_536].iter().all(|byte| *byte == 0), "the heap is intact");
        returned
    };
    assert_eq!([127, 128, 1_000].map(survives_recursion), [true, false, false]);
}

#[test]
fn failing_source_exits_with_code_1() {
    for (wasm, interpreter) in interpreters() {
        let wasm = prepare_interpreter(&wasm, interpreter, Source { warm: "!", step: "!" });
        for entry in ["manyhands_warm", "manyhands_step"] {
            let mut guest = Guest::new(&wasm);
            guest.call("_initialize").unwrap();
            let error = guest.call(entry).unwrap_err();
            assert!(format!("{error:#}").contains("exit 1"), "{entry}: {error:#}");
        }
    }
}
