;; Each function prints one thing that a guest can observe. A test adds the function `_start`.
  (import "wasi_snapshot_preview1" "args_get" (func $args_get (param i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "environ_get" (func $environ_get (param i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "clock_time_get" (func $time (param i32 i64 i32) (result i32)))
  (import "wasi_snapshot_preview1" "random_get" (func $random_get (param i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "poll_oneoff" (func $poll (param i32 i32 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "fd_read" (func $read (param i32 i32 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "fd_filestat_get" (func $fstat (param i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "fd_readdir"
    (func $readdir (param i32 i32 i32 i64 i32) (result i32)))
  (import "wasi_snapshot_preview1" "path_filestat_get"
    (func $stat (param i32 i32 i32 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "path_open"
    (func $path_open (param i32 i32 i32 i32 i32 i64 i64 i32 i32) (result i32)))
  (memory (export "memory") 4)
  (data (i32.const 32) "adev/urandomtmp/xresult")
  (func $put (param $fd i32) (param $count i32)
    (i32.store (i32.const 16) (i32.const 1024))
    (i32.store (i32.const 20) (local.get $count))
    (drop (call $write (local.get $fd) (i32.const 16) (i32.const 1) (i32.const 24))))
  ;; Ignores an errno, and prints and clears the buffer.
  (func $show (param i32)
    (call $put (i32.const 1) (i32.const 256))
    (memory.fill (i32.const 1024) (i32.const 0) (i32.const 1024)))
  (func $open (param $path i32) (param $length i32) (param $creates i32) (result i32)
    (i32.store (i32.const 8) (i32.const 99))
    (drop (call $path_open (i32.const 6) (i32.const 0) (local.get $path) (local.get $length)
      (local.get $creates) (select (i64.const 64) (i64.const 2) (local.get $creates))
      (i64.const 0) (i32.const 0) (i32.const 8)))
    (i32.load (i32.const 8)))
  (func $cat (param $fd i32)
    (i32.store (i32.const 16) (i32.const 1024))
    (i32.store (i32.const 20) (i32.const 64))
    (call $show (call $read (local.get $fd) (i32.const 16) (i32.const 1) (i32.const 24))))
  (func $grow (param $pages i32)
    (i32.store (i32.const 1024) (memory.grow (local.get $pages)))
    (call $show (i32.const 0)))

  (func $arguments (call $show (call $args_get (i32.const 4096) (i32.const 1024))))
  (func $variables (call $show (call $environ_get (i32.const 4096) (i32.const 1024))))
  (func $stdin (call $cat (i32.const 0)))
  (func $input (call $cat (call $open (i32.const 32) (i32.const 1) (i32.const 0))))
  (func $listing
    (call $show
      (call $readdir (i32.const 3) (i32.const 1024) (i32.const 256) (i64.const 0) (i32.const 8))))
  (func $output
    (call $put (call $open (i32.const 49) (i32.const 6) (i32.const 1)) (i32.const 4)))
  (func $random (call $show (call $random_get (i32.const 1024) (i32.const 8))))
  (func $device (call $cat (call $open (i32.const 33) (i32.const 11) (i32.const 0))))
  (func $clock (call $show (call $time (i32.const 0) (i64.const 0) (i32.const 1024))))
  (func $open_file_time (call $show (call $fstat (i32.const 6) (i32.const 1024))))
  (func $path_time
    (call $show
      (call $stat (i32.const 6) (i32.const 0) (i32.const 44) (i32.const 3) (i32.const 1024))))
  ;; Polls standard input and a time in 2022, which reveals whether that has passed.
  (func $deadline
    (i64.store (i32.const 152) (i64.const 1650000000000000000))
    (i32.store (i32.const 168) (i32.const 1))
    (i32.store (i32.const 184) (i32.const 1))
    (call $show (call $poll (i32.const 128) (i32.const 1024) (i32.const 2) (i32.const 8))))
  (func $small_allocation (call $grow (i32.const 20)))
  (func $large_allocation (call $grow (i32.const 40)))
  (func $scratch_file
    (call $put (call $open (i32.const 44) (i32.const 5) (i32.const 1)) (i32.const 200000)))
