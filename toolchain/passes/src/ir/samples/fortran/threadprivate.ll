declare i32 @__kmpc_global_thread_num(ptr) #1
declare ptr @__kmpc_threadprivate_cached(ptr, i32, ptr, i64, ptr) #1
declare void @__kmpc_barrier(ptr, i32) #1
; becomes
target triple = "wasm64-unknown-wasip1"
target datalayout = "e-m:e-p:64:64-p10:8:8-p20:8:8-i64:64-i128:128-n32:64-S128-ni:1:10:20"
declare i32 @__kmpc_global_thread_num(ptr ) #1 nounwind willreturn memory(none)
declare ptr @__kmpc_threadprivate_cached(ptr , i32 , ptr , i64 , ptr ) #1 nounwind willreturn memory(none)
declare void @__kmpc_barrier(ptr , i32 ) #1
