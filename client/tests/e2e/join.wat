;; Prints the files of its working folder that its arguments name. Exits with 1 if one is missing.
;; The working folder is descriptor 3.
(module
  (import "wasi_snapshot_preview1" "args_sizes_get" (func $sizes (param i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "args_get" (func $args (param i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "path_open"
    (func $open (param i32 i32 i32 i32 i32 i64 i64 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "fd_read" (func $read (param i32 i32 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "proc_exit" (func $exit (param i32)))
  (memory (export "memory") 2)
  (func $print (param $path i32)
    (local $length i32)
    (loop $scan
      (local.set $length (i32.add (local.get $length) (i32.const 1)))
      (br_if $scan (i32.load8_u (i32.add (local.get $path) (local.get $length)))))
    (if (call $open (i32.const 3) (i32.const 0) (local.get $path) (local.get $length)
          (i32.const 0) (i64.const 2) (i64.const 0) (i32.const 0) (i32.const 8))
      (then (call $exit (i32.const 1))))
    (i32.store (i32.const 16) (i32.const 65536))
    (loop $copy
      (i32.store (i32.const 20) (i32.const 65536))
      (drop (call $read (i32.load (i32.const 8)) (i32.const 16) (i32.const 1) (i32.const 24)))
      (i32.store (i32.const 20) (i32.load (i32.const 24)))
      (drop (call $write (i32.const 1) (i32.const 16) (i32.const 1) (i32.const 28)))
      (br_if $copy (i32.load (i32.const 24)))))
  (func (export "_start")
    (local $number i32)
    (drop (call $sizes (i32.const 0) (i32.const 4)))
    (drop (call $args (i32.const 64) (i32.const 1024)))
    (loop $next
      (local.set $number (i32.add (local.get $number) (i32.const 1)))
      (if (i32.lt_u (local.get $number) (i32.load (i32.const 0)))
        (then
          (call $print (i32.load offset=64 (i32.shl (local.get $number) (i32.const 2))))
          (br $next))))))
