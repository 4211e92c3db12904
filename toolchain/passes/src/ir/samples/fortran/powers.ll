define double @f_(double %x) {
  %fifth = call contract double @llvm.powi.f64.i32(double %x, i32 -5)
  %sum = fadd contract double %fifth, %x
  ret double %sum
}
; becomes
target triple = "wasm64-unknown-wasip1"
target datalayout = "e-m:e-p:64:64-p10:8:8-p20:8:8-i64:64-i128:128-n32:64-S128-ni:1:10:20"
define double @f_(double %x) null_pointer_is_valid "target-features"="+atomics,+exception-handling,+simd128" {
  v0:
  %fifth.2 = fmul double %x, %x
  %fifth.3 = fmul double %fifth.2, %x
  %fifth.4 = fmul double %fifth.2, %fifth.2
  %fifth.5 = fmul double %fifth.3, %fifth.2
  %fifth = fdiv double 1.0, %fifth.5
  %sum = fadd double %fifth, %x
  ret double %sum
}
