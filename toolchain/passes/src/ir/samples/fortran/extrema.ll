define double @largest(double %0, double %1) {
  %3 = fcmp contract ogt double %0, %1, !dbg !1
  %4 = fcmp contract une double %1, %1, !dbg !1
  %5 = fcmp contract oeq double %0, %0, !dbg !1
  %6 = and i1 %4, %5, !dbg !1
  %7 = or i1 %3, %6, !dbg !1
  %8 = select i1 %7, double %0, double %1, !dbg !1
  ret double %8
}
define i1 @other_test(float %0, float %1) {
  %3 = fcmp ole float %0, %1
  %4 = fcmp une float %0, %0
  %5 = fcmp oeq float %1, %1
  %6 = and i1 %4, %5
  %7 = or i1 %3, %6
  ret i1 %7
}
; becomes
target triple = "wasm64-unknown-wasip1"
target datalayout = "e-m:e-p:64:64-p10:8:8-p20:8:8-i64:64-i128:128-n32:64-S128-ni:1:10:20"
define double @largest(double %v0, double %v1) null_pointer_is_valid "target-features"="+atomics,+exception-handling,+simd128" {
  v2:
  %v3 = fcmp ogt double %v0, %v1, !dbg !1
  %v4 = fcmp une double %v1, %v1, !dbg !1
  %v5 = fcmp oeq double %v0, %v0, !dbg !1
  %v6 = and i1 %v4, %v5, !dbg !1
  %v7.is_candidate = fcmp ugt double %v0, %v1
  %v7 = call i1 @_extremum.is_new(i1 zeroext %v7.is_candidate, i1 zeroext %v5)
  %v8 = select i1 %v7, double %v0, double %v1, !dbg !1
  ret double %v8
}
define zeroext i1 @other_test(float %v0, float %v1) null_pointer_is_valid "target-features"="+atomics,+exception-handling,+simd128" {
  v2:
  %v3 = fcmp ole float %v0, %v1
  %v4 = fcmp une float %v0, %v0
  %v5 = fcmp oeq float %v1, %v1
  %v6 = and i1 %v4, %v5
  %v7 = or i1 %v3, %v6
  ret i1 %v7
}
define internal zeroext i1 @_extremum.is_new(i1 zeroext %is_candidate, i1 zeroext %is_number) null_pointer_is_valid "target-features"="+atomics,+exception-handling,+simd128" {
  entry:
  %is_rare = call i1 @llvm.expect.i1(i1 %is_candidate, i1 false)
  br i1 %is_rare, label %candidate, label %other
  candidate:
  call void @llvm.sideeffect()
  ret i1 %is_number
  other:
  ret i1 false
}
