define { float, float } @f_({ ptr, i64 } %0, i8 %1) {
  %3 = call { float, float } @f_({ ptr, i64 } %0, i8 %1)
  ret { float, float } %3
}
; becomes
target triple = "wasm64-unknown-wasip1"
target datalayout = "e-m:e-p:64:64-p10:8:8-p20:8:8-i64:64-i128:128-n32:64-S128-ni:1:10:20"
define void @f_(ptr sret({ float, float }) %abi.result, ptr %abi.0, i8 signext %v1, i64 %abi.0.length) null_pointer_is_valid "target-features"="+atomics,+exception-handling,+simd128" {
  v2:
  %abi.call1.result = alloca { float, float }
  %abi.0.part = insertvalue { ptr, i64 } poison, ptr %abi.0, 0
  %v0 = insertvalue { ptr, i64 } %abi.0.part, i64 %abi.0.length, 1
  %abi.call1.0 = extractvalue { ptr, i64 } %v0, 0
  %abi.call1.0.length = extractvalue { ptr, i64 } %v0, 1
  call void @f_(ptr sret({ float, float }) %abi.call1.result, ptr %abi.call1.0, i8 signext %v1, i64 %abi.call1.0.length)
  %v3 = load { float, float }, ptr %abi.call1.result
  store { float, float } %v3, ptr %abi.result
  ret void
}
