;; Runs its arguments as a script, in its working folder (descriptor 6). Only the first letter of a
;; command counts. It exits with 2 if a file cannot be opened.
;;
;;   print TEXT        prints a line             cat FILE       prints a file
;;   write FILE TEXT   appends a line            list FILE...   prints all remaining files
;;   append TO FROM    appends a file            mkdir FOLDER
;;   fail A B          exits with 1 if A is B    random         prints 8 random bytes
;;   quit A B          exits if A is B           only A B       exits unless A is B
(module
  (import "wasi_snapshot_preview1" "args_sizes_get" (func $sizes (param i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "args_get" (func $args (param i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "path_open"
    (func $path_open (param i32 i32 i32 i32 i32 i64 i64 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "path_create_directory"
    (func $mkdir (param i32 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "fd_read" (func $read (param i32 i32 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "random_get" (func $random (param i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "proc_exit" (func $exit (param i32)))
  (memory (export "memory") 2)
  (data (i32.const 32) "\n")
  (global $at (mut i32) (i32.const 0))
  ;; The next argument. The program exits after the last one.
  (func $next (result i32)
    (global.set $at (i32.add (global.get $at) (i32.const 1)))
    (if (i32.ge_u (global.get $at) (i32.load (i32.const 0))) (then (call $exit (i32.const 0))))
    (i32.load offset=64 (i32.shl (global.get $at) (i32.const 2))))
  (func $length (param $text i32) (result i32)
    (if (result i32) (i32.load8_u (local.get $text))
      (then (i32.add (i32.const 1) (call $length (i32.add (local.get $text) (i32.const 1)))))
      (else (i32.const 0))))
  (func $equal (param $a i32) (param $b i32) (result i32)
    (if (i32.ne (i32.load8_u (local.get $a)) (i32.load8_u (local.get $b)))
      (then (return (i32.const 0))))
    (if (i32.eqz (i32.load8_u (local.get $a))) (then (return (i32.const 1))))
    (call $equal (i32.add (local.get $a) (i32.const 1)) (i32.add (local.get $b) (i32.const 1))))
  ;; Opens the next argument: to create and append if $writes is 1.
  (func $open (param $writes i32) (result i32)
    (local $path i32)
    (if (call $path_open (i32.const 6) (i32.const 0) (local.tee $path (call $next))
          (call $length (local.get $path)) (local.get $writes)
          (select (i64.const 64) (i64.const 2) (local.get $writes)) (i64.const 0)
          (local.get $writes) (i32.const 8))
      (then (call $exit (i32.const 2))))
    (i32.load (i32.const 8)))
  (func $put (param $to i32) (param $bytes i32) (param $count i32)
    (i32.store (i32.const 16) (local.get $bytes))
    (i32.store (i32.const 20) (local.get $count))
    (drop (call $write (local.get $to) (i32.const 16) (i32.const 1) (i32.const 28))))
  (func $line (param $to i32) (param $text i32)
    (call $put (local.get $to) (local.get $text) (call $length (local.get $text)))
    (call $put (local.get $to) (i32.const 32) (i32.const 1)))
  (func $copy (param $to i32) (param $from i32)
    (loop $chunk
      (i32.store (i32.const 16) (i32.const 65536))
      (i32.store (i32.const 20) (i32.const 65536))
      (drop (call $read (local.get $from) (i32.const 16) (i32.const 1) (i32.const 24)))
      (call $put (local.get $to) (i32.const 65536) (i32.load (i32.const 24)))
      (br_if $chunk (i32.load (i32.const 24)))))
  (func $run (param $command i32)
    (local $path i32)
    (if (i32.eq (local.get $command) (i32.const 0x70)) ;; print
      (then (call $line (i32.const 1) (call $next))))
    (if (i32.eq (local.get $command) (i32.const 0x77)) ;; write
      (then (call $line (call $open (i32.const 1)) (call $next))))
    (if (i32.eq (local.get $command) (i32.const 0x61)) ;; append
      (then (call $copy (call $open (i32.const 1)) (call $open (i32.const 0)))))
    (if (i32.eq (local.get $command) (i32.const 0x63)) ;; cat
      (then (call $copy (i32.const 1) (call $open (i32.const 0)))))
    (if (i32.eq (local.get $command) (i32.const 0x6c)) ;; list
      (then (loop $files (call $copy (i32.const 1) (call $open (i32.const 0))) (br $files))))
    (if (i32.eq (local.get $command) (i32.const 0x6d)) ;; mkdir
      (then (drop (call $mkdir (i32.const 6) (local.tee $path (call $next))
        (call $length (local.get $path))))))
    (if (i32.eq (local.get $command) (i32.const 0x72)) ;; random
      (then (drop (call $random (i32.const 40) (i32.const 8)))
        (call $put (i32.const 1) (i32.const 40) (i32.const 8))))
    (if (i32.eq (local.get $command) (i32.const 0x66)) ;; fail
      (then (if (call $equal (call $next) (call $next)) (then (call $exit (i32.const 1))))))
    (if (i32.eq (local.get $command) (i32.const 0x71)) ;; quit
      (then (if (call $equal (call $next) (call $next)) (then (call $exit (i32.const 0))))))
    (if (i32.eq (local.get $command) (i32.const 0x6f)) ;; only
      (then (if (i32.eqz (call $equal (call $next) (call $next)))
        (then (call $exit (i32.const 0)))))))
  (func (export "_start")
    (drop (call $sizes (i32.const 0) (i32.const 4)))
    (drop (call $args (i32.const 64) (i32.const 8192)))
    (loop $commands (call $run (i32.load8_u (call $next))) (br $commands))))
