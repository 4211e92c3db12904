;; A step program that starts from a random number. Each step takes a few milliseconds, mixes in one
;; byte of stdin and prints the state. The final state is written to the output `sum`.
(module
  (import "manyhands" "progress" (func $progress (param i32)))
  (import "wasi_snapshot_preview1" "random_get" (func $random (param i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "fd_read"
    (func $read (param i32 i32 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "fd_write"
    (func $write (param i32 i32 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "path_open"
    (func $open (param i32 i32 i32 i32 i32 i64 i64 i32 i32) (result i32)))
  (memory (export "memory") 1)
  ;; Memory: at 0 an iovec for the byte at 24, at 8 an iovec for the sum at 32, the number of bytes
  ;; transferred at 16, and the opened descriptor at 40.
  (data (i32.const 0) "\18\00\00\00\01\00\00\00\20\00\00\00\08\00\00\00")
  (data (i32.const 48) "sum")
  (global $steps (mut i32) (i32.const 0))
  (func $print (param $file i32)
    (drop (call $write (local.get $file) (i32.const 8) (i32.const 1) (i32.const 16))))
  (func $keep
    ;; A new file in /out.
    (drop (call $open (i32.const 4) (i32.const 0) (i32.const 48) (i32.const 3) (i32.const 1)
      (i64.const -1) (i64.const -1) (i32.const 0) (i32.const 40)))
    (call $print (i32.load (i32.const 40))))
  (func (export "manyhands_step") (result i32) (local $left i32)
    (if (i32.eqz (global.get $steps))
      (then (drop (call $random (i32.const 32) (i32.const 8)))))
    (drop (call $read (i32.const 0) (i32.const 0) (i32.const 1) (i32.const 16)))
    (if (i32.eqz (i32.load (i32.const 16))) (then (call $keep) (return (i32.const 1))))
    (local.set $left (i32.const 10000000))
    (loop $more
      (i64.store (i32.const 32)
        (i64.add
          (i64.mul (i64.load (i32.const 32)) (i64.const 6364136223846793005))
          (i64.load8_u (i32.const 24))))
      (local.set $left (i32.sub (local.get $left) (i32.const 1)))
      (br_if $more (local.get $left)))
    (call $print (i32.const 1))
    (global.set $steps (i32.add (global.get $steps) (i32.const 1)))
    ;; The input's length is unknown, so each step reports a progress of 0.01 %.
    (call $progress (i32.mul (global.get $steps) (i32.const 100)))
    (i32.const 0)))
