;; A command that reads a state of 8 bytes from its standard input, advances it for some seconds,
;; and prints it. It knows nothing of checkpoints.
(module
  (import "manyhands" "progress" (func $progress (param i32)))
  (import "wasi_snapshot_preview1" "random_get" (func $random (param i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "fd_read" (func $read (param i32 i32 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
  (memory (export "memory") 1)
  ;; At 0, an iovec of the state at 32. The increment is at 40.
  (data (i32.const 0) "\20\00\00\00\08\00\00\00")
  (func $advance (param $state i64) (result i64) (local $left i32)
    (local.set $left (i32.const 15000000))
    (loop $more
      (local.set $state
        (i64.add (i64.mul (local.get $state) (i64.const 6364136223846793005))
          (i64.load (i32.const 40))))
      (br_if $more (local.tee $left (i32.sub (local.get $left) (i32.const 1)))))
    (local.get $state))
  (func (export "_start") (local $state i64) (local $ppm i32)
    (drop (call $read (i32.const 0) (i32.const 0) (i32.const 1) (i32.const 16)))
    (drop (call $random (i32.const 40) (i32.const 8)))
    (local.set $state (i64.load (i32.const 32)))
    (loop $more
      (local.set $state (call $advance (local.get $state)))
      (call $progress (local.tee $ppm (i32.add (local.get $ppm) (i32.const 2500))))
      (br_if $more (i32.lt_u (local.get $ppm) (i32.const 1000000))))
    (i64.store (i32.const 32) (local.get $state))
    (drop (call $write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 16)))))
