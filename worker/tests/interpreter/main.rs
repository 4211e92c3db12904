//! An interpreter that became a step program starts once, runs its first source, and computes units from a copy of its memory.

#![expect(clippy::unwrap_used, reason = "a test ends at the first surprise")]

use manyhands_prepare::interpreter::{Interpreter, Source, warm};
use manyhands_prepare::{Kind, abi, prepare, stack};
use wasmtime::{Engine, Error, Instance, Linker, Module, Store, Val};

/// What both interpreters have: a language whose only statement is to be written down from address 100 on. Source that begins with
/// `!` is an error. The word at 0 says how much was written, the one at 8 how the host answers a call that the sandbox does not know.
const LANGUAGE: &str = r#"
  (import "host" "call" (func $call (param i32 i32 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "sched_yield" (func $yield (result i32)))
  (import "wasi_snapshot_preview1" "proc_exit" (func $exit (param i32)))
  (memory (export "memory") 1)
  (global $stack (mut i32) (i32.const 65536))
  (table funcref (elem $call $yield $interpret))
  (type $asked (func (param i32 i32 i32 i32) (result i32)))
  (func $put (param $byte i32)
    (i32.store8 offset=100 (i32.load (i32.const 0)) (local.get $byte))
    (i32.store (i32.const 0) (i32.add (i32.load (i32.const 0)) (i32.const 1))))
  (func $interpret (param $at i32) (param $length i32) (result i32)
    (i32.store (i32.const 8)
      (call_indirect (type $asked) (i32.const 0) (i32.const 0) (i32.const 0) (i32.const 0) (i32.const 0)))
    (if (i32.eq (i32.load8_u (local.get $at)) (i32.const 33)) (then (return (i32.const -1))))
    (block $done (loop $next
      (br_if $done (i32.eqz (local.get $length)))
      (call $put (i32.load8_u (local.get $at)))
      (local.set $at (i32.add (local.get $at) (i32.const 1)))
      (local.set $length (i32.sub (local.get $length) (i32.const 1)))
      (br $next)))
    (i32.const 0))"#;

/// Its start writes `>`.
const LIBRARY: &str = r#"
  (func (export "_initialize") (call $put (i32.const 62)))
  (func (export "host_alloc") (param i32) (result i32) (i32.const 32768))
  (func (export "turn") (param i32 i32) (result i32) (call $interpret (local.get 0) (local.get 1)))"#;

/// Its start writes `>`, leaves something on the stack, and then would do what the program is for.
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
    (call $put (i32.const 62))
    (call $exit (call $main (i32.const 1))))"#;

/// Both, with the numbers of the program's functions: three are imported, and two are the language's.
fn interpreters() -> [(Vec<u8>, Interpreter); 2] {
    let module = |own| wat::parse_str(format!("(module {LANGUAGE} {own})")).unwrap();
    [
        (module(LIBRARY), Interpreter::Library),
        (module(PROGRAM), Interpreter::Program { main: 5, run: 6 }),
    ]
}

/// The module as sandboxes run it.
fn prepared(wasm: &[u8], interpreter: Interpreter, source: Source<'_>) -> Vec<u8> {
    let prepared = prepare(&warm(wasm, interpreter, source).unwrap()).unwrap();
    assert_eq!(prepared.report.kind, Kind::Step);
    prepared.bytes
}

struct Machine {
    store: Store<()>,
    instance: Instance,
}

impl Machine {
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

    fn word(&mut self, at: usize) -> i32 {
        i32::from_le_bytes(self.memory()[at..at + 4].try_into().unwrap())
    }

    /// What its sources wrote.
    fn written(&mut self) -> String {
        let length = usize::try_from(self.word(0)).unwrap();
        String::from_utf8(self.memory()[100..100 + length].to_vec()).unwrap()
    }

    fn stack(&mut self) -> Option<i32> {
        let name = abi::global_export(0);
        self.instance.get_global(&mut self.store, &name).unwrap().get(&mut self.store).i32()
    }
}

#[test]
fn units_start_from_what_was_warmed() {
    let source = Source { warm: "import much;", step: "compute" };
    for (wasm, interpreter) in interpreters() {
        let wasm = prepared(&wasm, interpreter, source);
        let mut first = Machine::new(&wasm);
        first.call("_initialize").unwrap();
        assert_eq!((first.written().as_str(), first.stack()), (">", Some(65_536)));
        first.call("manyhands_warm").unwrap();
        assert_eq!((first.written().as_str(), first.stack()), (">import much;", Some(65_536)));
        for _ in 0..2 {
            let mut unit = Machine::new(&wasm);
            unit.memory().copy_from_slice(first.memory());
            let results = unit.call("manyhands_step").unwrap();
            assert_eq!(results[0].i32(), Some(1), "a unit is one step");
            assert_eq!(unit.written(), ">import much;compute");
            assert_eq!(unit.stack(), Some(65_536));
            assert_eq!(unit.word(8), -1, "nobody answers what the sandbox does not know");
        }
    }
}

#[test]
fn enlarged_stack_holds_deep_calls_and_traps_before_the_heap() {
    // Each call fills a frame of 1 KiB. The original stack has room for four.
    let recursing = |depth: u32| {
        let wat = format!(
            r#"(module (memory (export "memory") 1) (global $stack (mut i32) (i32.const 4096))
            (func $down (param $left i32)
              (global.set $stack (i32.sub (global.get $stack) (i32.const 1024)))
              (memory.fill (global.get $stack) (i32.const 255) (i32.const 1024))
              (if (local.get $left) (then (call $down (i32.sub (local.get $left) (i32.const 1)))))
              (global.set $stack (i32.add (global.get $stack) (i32.const 1024))))
            (func (export "_start") (call $down (i32.const {depth}))))"#
        );
        let enlarged = stack::enlarge(&wat::parse_str(wat).unwrap(), 2).unwrap().unwrap();
        let mut machine = Machine::new(&prepare(&enlarged).unwrap().bytes);
        let returned = machine.call("_start").is_ok();
        assert!(machine.memory()[..65_536].iter().all(|byte| *byte == 0), "the heap is intact");
        returned
    };
    assert_eq!([127, 128, 1_000].map(recursing), [true, false, false]);
}

#[test]
fn source_that_fails_ends_the_program() {
    for (wasm, interpreter) in interpreters() {
        let wasm = prepared(&wasm, interpreter, Source { warm: "!", step: "!" });
        for entry in ["manyhands_warm", "manyhands_step"] {
            let mut machine = Machine::new(&wasm);
            machine.call("_initialize").unwrap();
            let error = machine.call(entry).unwrap_err();
            assert!(format!("{error:#}").contains("exit 1"), "{entry}: {error:#}");
        }
    }
}
