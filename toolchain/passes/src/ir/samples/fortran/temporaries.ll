define ptr @f_(i64 %bytes) {
  %temporary = call ptr @malloc(i64 24)
  %kept = call ptr @malloc(i64 %bytes)
  call void @free(ptr %temporary)
  ret ptr %kept
}
declare ptr @malloc(i64)
declare void @free(ptr)
; becomes
target triple = "wasm64-unknown-wasip1"
target datalayout = "e-m:e-p:64:64-p10:8:8-p20:8:8-i64:64-i128:128-n32:64-S128-ni:1:10:20"
declare ptr @malloc(i64 )
declare void @free(ptr )
define ptr @f_(i64 %bytes) null_pointer_is_valid "target-features"="+atomics,+exception-handling,+simd128" {
  v0:
  %temporary.buffer = alloca [24 x i8], align 16
  %temporary = call ptr @_temporary.allocate(i64 24, ptr %temporary.buffer, i64 24)
  %kept = call ptr @malloc(i64 %bytes)
  call void @_temporary.free(ptr %temporary, ptr %temporary.buffer)
  ret ptr %kept
}
define internal ptr @_temporary.allocate(i64 %bytes, ptr %buffer, i64 %room) null_pointer_is_valid "target-features"="+atomics,+exception-handling,+simd128" {
  entry:
  %fits = icmp ule i64 %bytes, %room
  br i1 %fits, label %stack, label %heap
  stack:
  ret ptr %buffer
  heap:
  %block = call ptr @malloc(i64 %bytes)
  ret ptr %block
}
define internal void @_temporary.free(ptr %block, ptr %buffer) null_pointer_is_valid "target-features"="+atomics,+exception-handling,+simd128" {
  entry:
  %fits = icmp eq ptr %block, %buffer
  br i1 %fits, label %stack, label %heap
  stack:
  ret void
  heap:
  call void @free(ptr %block)
  ret void
}
