target triple = "x86_64-unknown-linux-gnu"
define void @_QQmain() {
  call void @_QMphysicsPstep()
  ret void
}
declare void @_QMphysicsPstep()
define i32 @main(i32 %0, ptr %1, ptr %2) {
  call void @_QQmain()
  ret i32 0
}
; becomes
target triple = "wasm64-unknown-wasip1"
target datalayout = "e-m:e-p:64:64-p10:8:8-p20:8:8-i64:64-i128:128-n32:64-S128-ni:1:10:20"
declare void @__physics_MOD_step()
declare void @manyhands_fortran_start(i32 , ptr , ptr )
define void @MAIN__() null_pointer_is_valid "target-features"="+atomics,+exception-handling,+simd128" {
  v0:
  call void @__physics_MOD_step()
  ret void
}
define i32 @main(i32 %count, ptr %arguments, ptr %environment) null_pointer_is_valid "target-features"="+atomics,+exception-handling,+simd128" {
  entry:
  call void @manyhands_fortran_start(i32 %count, ptr %arguments, ptr %environment)
  call void @MAIN__() noinline
  ret i32 0
}
