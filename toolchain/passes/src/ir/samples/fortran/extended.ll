define i80 @f_(x86_fp80 %x) {
  %sum = fadd x86_fp80 %x, 0xK3FFF8000000000000000
  %bits = bitcast x86_fp80 %sum to i80
  ret i80 %bits
}
; becomes
target triple = "wasm64-unknown-wasip1"
target datalayout = "e-m:e-p:64:64-p10:8:8-p20:8:8-i64:64-i128:128-n32:64-S128-ni:1:10:20"
declare i128 @manyhands_to_x87(fp128 )
declare fp128 @manyhands_from_x87(i128 )
define i80 @f_(fp128 %x) null_pointer_is_valid "target-features"="+atomics,+exception-handling,+simd128" {
  v0:
  %sum = fadd fp128 %x, 0xL00000000000000003FFF000000000000
  %x87.2 = call i128 @manyhands_to_x87(fp128 %sum)
  %bits = trunc i128 %x87.2 to i80
  ret i80 %bits
}
