define void @f_(i1 %first) {
entry:
  %large = alloca [100000 x float], i64 1, align 4
  %kept = alloca i32, i64 1, align 4
  br i1 %first, label %set, label %use
set:
  store i32 1, ptr %kept
  br label %use
use:
  %value = load i32, ptr %kept
  ret void
}
; becomes
target triple = "wasm64-unknown-wasip1"
target datalayout = "e-m:e-p:64:64-p10:8:8-p20:8:8-i64:64-i128:128-n32:64-S128-ni:1:10:20"
@f_.large = internal global [100000 x float] zeroinitializer, align 16
@f_.kept = internal global i32 zeroinitializer, align 16
@f_.in.use = internal global i1 false
define void @f_(i1 zeroext %first) null_pointer_is_valid "target-features"="+atomics,+exception-handling,+simd128" {
  entry:
  %is.nested = load i1, ptr @f_.in.use
  store i1 true, ptr @f_.in.use
  %large.stack = alloca [100000 x float], i1 %is.nested, align 16
  %large = select i1 %is.nested, ptr %large.stack, ptr @f_.large
  %kept = alloca i32, i64 1, align 4
  call void @llvm.memcpy.p0.p0.i64(ptr %kept, ptr @f_.kept, i64 4, i1 false)
  br i1 %first, label %set, label %use
  set:
  store i32 1, ptr %kept
  br label %use
  use:
  %value = load i32, ptr %kept
  call void @llvm.memcpy.p0.p0.i64(ptr @f_.kept, ptr %kept, i64 4, i1 false)
  %in.use13 = load i1, ptr @f_.in.use
  %stays13 = and i1 %in.use13, %is.nested
  store i1 %stays13, ptr @f_.in.use
  ret void
}
