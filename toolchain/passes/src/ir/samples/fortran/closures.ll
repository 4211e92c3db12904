define ptr @host_(ptr %buffer, ptr %frame) {
  call void @llvm.init.trampoline(ptr %buffer, ptr @_QFhostPinner, ptr %frame)
  %pointer = call ptr @llvm.adjust.trampoline(ptr %buffer)
  ret ptr %pointer
}
define internal float @_QFhostPinner(ptr %x, ptr nest %host) {
  ret float 0.0
}
; becomes
target triple = "wasm64-unknown-wasip1"
target datalayout = "e-m:e-p:64:64-p10:8:8-p20:8:8-i64:64-i128:128-n32:64-S128-ni:1:10:20"
@manyhands_called_pointer = weak global i64 0
define ptr @host_(ptr %buffer, ptr %frame) null_pointer_is_valid "target-features"="+atomics,+exception-handling,+simd128" {
  v0:
  %closure.1.frame = ptrtoint ptr %frame to i64
  %closure.1.upper = shl i64 %closure.1.frame, 32
  %closure.1.lower = ptrtoint ptr @_QFhostPinner.thunk to i64
  %closure.1 = xor i64 %closure.1.upper, %closure.1.lower
  store i64 %closure.1, ptr %buffer, align 1
  %pointer = load ptr, ptr %buffer, align 1
  ret ptr %pointer
}
define internal float @_QFhostPinner(ptr %x, ptr nest %host) null_pointer_is_valid "target-features"="+atomics,+exception-handling,+simd128" {
  v0:
  ret float 0.0
}
define internal float @_QFhostPinner.thunk(ptr %x) null_pointer_is_valid "target-features"="+atomics,+exception-handling,+simd128" {
  entry:
  %pointer = load i64, ptr @manyhands_called_pointer
  %upper = lshr i64 %pointer, 32
  %frame = inttoptr i64 %upper to ptr
  %result = call float @_QFhostPinner(ptr %x, ptr %frame)
  ret float %result
}
