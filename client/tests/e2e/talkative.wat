;; The first letter of the first argument selects what it does: warn on standard error, explain a
;; failure on standard output and exit with 1, or trap. Unless it fails, it prints its second
;; argument, which has one character.
(module
  (import "wasi_snapshot_preview1" "args_get" (func $args_get (param i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "fd_write"
    (func $fd_write (param i32 i32 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "proc_exit" (func $proc_exit (param i32)))
  (memory (export "memory") 1)
  (data (i32.const 2048) "=\1b[2J<b>tolerance not reached\n")
  (data (i32.const 3072) "cannot read the table\n")
  (func $write (param $to i32) (param $bytes i32) (param $count i32)
    (i32.store (i32.const 1024) (local.get $bytes))
    (i32.store (i32.const 1028) (local.get $count))
    (drop (call $fd_write (local.get $to) (i32.const 1024) (i32.const 1) (i32.const 1040))))
  (func (export "_start") (local $mode i32)
    (drop (call $args_get (i32.const 0) (i32.const 64)))
    (local.set $mode (i32.load8_u (i32.load (i32.const 4))))
    (if (i32.eq (local.get $mode) (i32.const 116)) (then unreachable))
    (if (i32.eq (local.get $mode) (i32.const 119))
      (then (call $write (i32.const 2) (i32.const 2048) (i32.const 30))))
    (if (i32.eq (local.get $mode) (i32.const 101))
      (then (call $write (i32.const 1) (i32.const 3072) (i32.const 22))
        (call $proc_exit (i32.const 1))))
    (call $write (i32.const 1) (i32.load (i32.const 8)) (i32.const 1))))
