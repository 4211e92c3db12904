define i1 @f_(i32 %i, i32 %n) {
  %positive = icmp sgt i32 %n, 0
  %rest = srem i32 %i, %n
  %divides = icmp eq i32 %rest, 0
  %both = and i1 %positive, %divides
  %unguarded = sdiv i32 %n, %i
  ret i1 %both
}
; becomes
target triple = "wasm64-unknown-wasip1"
target datalayout = "e-m:e-p:64:64-p10:8:8-p20:8:8-i64:64-i128:128-n32:64-S128-ni:1:10:20"
define zeroext i1 @f_(i32 %i, i32 %n) null_pointer_is_valid "target-features"="+atomics,+exception-handling,+simd128" {
  v0:
  %positive = icmp sgt i32 %n, 0
  %rest.zero = icmp eq i32 %n, 0
  %rest.divisor = select i1 %rest.zero, i32 1, i32 %n
  %rest = srem i32 %i, %rest.divisor
  %divides = icmp eq i32 %rest, 0
  %both = and i1 %positive, %divides
  %unguarded = sdiv i32 %n, %i
  ret i1 %both
}
