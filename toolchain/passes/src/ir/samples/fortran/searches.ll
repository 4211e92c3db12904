define i1 @any_of_matrix(i1 %0) {
  br label %2
2:
  %3 = phi i64 [ 2, %15 ], [ 1, %1 ]
  %4 = phi i1 [ %9, %15 ], [ false, %1 ]
  %5 = phi i64 [ 0, %15 ], [ 1, %1 ]
  %6 = icmp sgt i64 %5, 0
  br i1 %6, label %7, label %16, !dbg !1
7:
  %8 = phi i64 [ 2, %12 ], [ 1, %2 ]
  %9 = phi i1 [ %13, %12 ], [ %4, %2 ]
  %10 = phi i64 [ 0, %12 ], [ 1, %2 ]
  %11 = icmp sgt i64 %10, 0
  br i1 %11, label %12, label %15
12:
  %13 = or i1 %0, %9
  br label %7, !dbg !1
15:
  br label %2
16:
  ret i1 %4
}
define i1 @all(i1 %0) {
  br label %2
2:
  %3 = phi i64 [ 2, %7 ], [ 1, %1 ]
  %4 = phi i1 [ %8, %7 ], [ true, %1 ]
  %5 = phi i64 [ 0, %7 ], [ 1, %1 ]
  %6 = icmp sgt i64 %5, 0
  br i1 %6, label %7, label %9
7:
  %8 = and i1 %0, %4
  br label %2
9:
  ret i1 %4
}
define i1 @parity(i1 %0) {
  br label %2
2:
  %3 = phi i64 [ 2, %7 ], [ 1, %1 ]
  %4 = phi i1 [ %8, %7 ], [ false, %1 ]
  %5 = phi i64 [ 0, %7 ], [ 1, %1 ]
  %6 = icmp sgt i64 %5, 0
  br i1 %6, label %7, label %9
7:
  %8 = xor i1 %0, %4
  br label %2
9:
  ret i1 %4
}
; becomes
target triple = "wasm64-unknown-wasip1"
target datalayout = "e-m:e-p:64:64-p10:8:8-p20:8:8-i64:64-i128:128-n32:64-S128-ni:1:10:20"
!1000000002 = distinct !{!1000000002, !1000000003}
!1000000003 = !{!"llvm.loop.unroll.count", i32 4}
define zeroext i1 @any_of_matrix(i1 zeroext %v0) null_pointer_is_valid "target-features"="+atomics,+exception-handling,+simd128" {
  v1:
  br label %v2
  v2:
  %v3 = phi i64 [ 2, %v15 ], [ 1, %v1 ]
  %v4 = phi i1 [ %v9, %v15 ], [ false, %v1 ]
  %v5 = phi i64 [ 0, %v15 ], [ 1, %v1 ]
  %v6 = icmp sgt i64 %v5, 0
  %v6.is_undecided = icmp eq i1 %v4, false
  %v6.continues = and i1 %v6, %v6.is_undecided
  br i1 %v6.continues, label %v7, label %v16, !dbg !1
  v7:
  %v8 = phi i64 [ 2, %v12 ], [ 1, %v2 ]
  %v9 = phi i1 [ %v13, %v12 ], [ %v4, %v2 ]
  %v10 = phi i64 [ 0, %v12 ], [ 1, %v2 ]
  %v11 = icmp sgt i64 %v10, 0
  %v11.is_undecided = icmp eq i1 %v9, false
  %v11.continues = and i1 %v11, %v11.is_undecided
  br i1 %v11.continues, label %v12, label %v15
  v12:
  %v13 = or i1 %v0, %v9
  br label %v7, !dbg !1, !llvm.loop !1000000002
  v15:
  br label %v2
  v16:
  ret i1 %v4
}
define zeroext i1 @all(i1 zeroext %v0) null_pointer_is_valid "target-features"="+atomics,+exception-handling,+simd128" {
  v1:
  br label %v2
  v2:
  %v3 = phi i64 [ 2, %v7 ], [ 1, %v1 ]
  %v4 = phi i1 [ %v8, %v7 ], [ true, %v1 ]
  %v5 = phi i64 [ 0, %v7 ], [ 1, %v1 ]
  %v6 = icmp sgt i64 %v5, 0
  %v6.is_undecided = icmp eq i1 %v4, true
  %v6.continues = and i1 %v6, %v6.is_undecided
  br i1 %v6.continues, label %v7, label %v9
  v7:
  %v8 = and i1 %v0, %v4
  br label %v2, !llvm.loop !1000000002
  v9:
  ret i1 %v4
}
define zeroext i1 @parity(i1 zeroext %v0) null_pointer_is_valid "target-features"="+atomics,+exception-handling,+simd128" {
  v1:
  br label %v2
  v2:
  %v3 = phi i64 [ 2, %v7 ], [ 1, %v1 ]
  %v4 = phi i1 [ %v8, %v7 ], [ false, %v1 ]
  %v5 = phi i64 [ 0, %v7 ], [ 1, %v1 ]
  %v6 = icmp sgt i64 %v5, 0
  br i1 %v6, label %v7, label %v9
  v7:
  %v8 = xor i1 %v0, %v4
  br label %v2
  v9:
  ret i1 %v4
}
