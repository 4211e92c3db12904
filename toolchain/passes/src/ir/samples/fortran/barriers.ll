define void @f_..omp_par(ptr %0) {
  call void @__kmpc_barrier(ptr null, i32 0)
  store i32 1, ptr %0
  call void @__kmpc_barrier(ptr null, i32 0)
  br label %end
end:
  ret void
}
declare void @__kmpc_barrier(ptr, i32)
; becomes
target triple = "wasm64-unknown-wasip1"
target datalayout = "e-m:e-p:64:64-p10:8:8-p20:8:8-i64:64-i128:128-n32:64-S128-ni:1:10:20"
declare void @__kmpc_barrier(ptr , i32 )
define void @f_..omp_par(ptr %v0) null_pointer_is_valid "target-features"="+atomics,+exception-handling,+simd128" {
  v1:
  call void @__kmpc_barrier(ptr null, i32 0)
  store i32 1, ptr %v0
  br label %end
  end:
  ret void
}
