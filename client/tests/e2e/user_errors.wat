;; Prints "said" unless its argument begins with a hyphen, and writes /out/results.txt.
(module
  (import "wasi_snapshot_preview1" "args_get" (func $args_get (param i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "fd_write"
    (func $write (param i32 i32 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "path_open"
    (func $open (param i32 i32 i32 i32 i32 i64 i64 i32 i32) (result i32)))
  (memory (export "memory") 1)
  ;; Memory: argument pointers at 0, their text at 64, an iovec for the 5 bytes at 1040 at 1024, the
  ;; number of bytes written at 1032, and the opened descriptor at 1036.
  (data (i32.const 1024) "\10\04\00\00\05\00\00\00")
  (data (i32.const 1040) "said\n")
  (data (i32.const 1048) "results.txt")
  (func $print (param $file i32)
    (drop (call $write (local.get $file) (i32.const 1024) (i32.const 1) (i32.const 1032))))
  (func (export "_start")
    (drop (call $args_get (i32.const 0) (i32.const 64)))
    (if (i32.ne (i32.load8_u (i32.load (i32.const 4))) (i32.const 45))
      (then (call $print (i32.const 1))))
    (drop (call $open (i32.const 4) (i32.const 0) (i32.const 1048) (i32.const 11) (i32.const 1)
      (i64.const -1) (i64.const -1) (i32.const 0) (i32.const 1036)))
    (call $print (i32.load (i32.const 1036)))))
