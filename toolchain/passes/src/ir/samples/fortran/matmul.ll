define void @product(ptr %a, ptr %b, ptr %c, i64 %n) {
start:
  br label %depth
depth:
  %k = phi i64 [ %next_k, %columns_done ], [ 1, %start ]
  %k_left = phi i64 [ %fewer_k, %columns_done ], [ 30, %start ]
  %has_k = icmp sgt i64 %k_left, 0, !dbg !1
  br i1 %has_k, label %columns, label %done, !dbg !1
columns:
  %j = phi i64 [ %next_j, %rows_done ], [ 1, %depth ]
  %j_left = phi i64 [ %fewer_j, %rows_done ], [ 20, %depth ]
  %has_j = icmp sgt i64 %j_left, 0
  br i1 %has_j, label %rows, label %columns_done
rows:
  %i = phi i64 [ %next_i, %body ], [ 1, %columns ]
  %i_left = phi i64 [ %fewer_i, %body ], [ %n, %columns ]
  %has_i = icmp sgt i64 %i_left, 0
  br i1 %has_i, label %body, label %rows_done
body:
  %c_at = getelementptr inbounds [10 x float], ptr %c, i64 %j, i64 %i
  %old = load float, ptr %c_at, align 4
  %a_at = getelementptr [10 x float], ptr %a, i64 %k, i64 %i
  %left = load float, ptr %a_at, align 4
  %b_at = getelementptr [30 x float], ptr %b, i64 %j, i64 %k
  %right = load float, ptr %b_at, align 4
  %product = fmul contract float %left, %right
  %new = fadd contract float %old, %product
  store float %new, ptr %c_at, align 4
  %next_i = add nsw i64 %i, 1
  %fewer_i = sub i64 %i_left, 1
  br label %rows, !dbg !1
rows_done:
  %next_j = add nsw i64 %j, 1
  %fewer_j = sub i64 %j_left, 1
  br label %columns
columns_done:
  %next_k = add nsw i64 %k, 1
  %fewer_k = sub i64 %k_left, 1
  br label %depth
done:
  ret void
}
; becomes
target triple = "wasm64-unknown-wasip1"
target datalayout = "e-m:e-p:64:64-p10:8:8-p20:8:8-i64:64-i128:128-n32:64-S128-ni:1:10:20"
declare void @manyhands_matmul_real_4(i64 %rows, i64 %columns, i64 %depth, i1 zeroext %is_added, ptr %c, ptr %c_row, ptr %c_column, ptr %a, ptr %a_row, ptr %a_column, ptr %b, ptr %b_row, ptr %b_column)
define void @product(ptr %a, ptr %b, ptr %c, i64 %n) null_pointer_is_valid "target-features"="+atomics,+exception-handling,+simd128" {
  start:
  br label %depth
  depth:
  %k = phi i64 [ %next_k, %columns_done ], [ 1, %start ]
  %k_left = phi i64 [ %fewer_k, %columns_done ], [ 30, %start ]
  %has_k = icmp sgt i64 %k_left, 0, !dbg !1
  %k.at0 = add i64 1, 1
  %j.at0 = add i64 1, 0
  %i.at0 = add i64 1, 0
  %c_at.at0 = getelementptr [10 x float], ptr %c, i64 %j.at0, i64 %i.at0
  %a_at.at0 = getelementptr [10 x float], ptr %a, i64 %k.at0, i64 %i.at0
  %b_at.at0 = getelementptr [30 x float], ptr %b, i64 %j.at0, i64 %k.at0
  %next_i.at0 = add i64 %i.at0, 1
  %next_j.at0 = add i64 %j.at0, 1
  %next_k.at0 = add i64 %k.at0, 1
  %k.at1 = add i64 1, 0
  %j.at1 = add i64 1, 1
  %i.at1 = add i64 1, 0
  %c_at.at1 = getelementptr [10 x float], ptr %c, i64 %j.at1, i64 %i.at1
  %a_at.at1 = getelementptr [10 x float], ptr %a, i64 %k.at1, i64 %i.at1
  %b_at.at1 = getelementptr [30 x float], ptr %b, i64 %j.at1, i64 %k.at1
  %next_i.at1 = add i64 %i.at1, 1
  %next_j.at1 = add i64 %j.at1, 1
  %next_k.at1 = add i64 %k.at1, 1
  %k.at2 = add i64 1, 0
  %j.at2 = add i64 1, 0
  %i.at2 = add i64 1, 1
  %c_at.at2 = getelementptr [10 x float], ptr %c, i64 %j.at2, i64 %i.at2
  %a_at.at2 = getelementptr [10 x float], ptr %a, i64 %k.at2, i64 %i.at2
  %b_at.at2 = getelementptr [30 x float], ptr %b, i64 %j.at2, i64 %k.at2
  %next_i.at2 = add i64 %i.at2, 1
  %next_j.at2 = add i64 %j.at2, 1
  %next_k.at2 = add i64 %k.at2, 1
  %k.at3 = add i64 1, 0
  %j.at3 = add i64 1, 0
  %i.at3 = add i64 1, 0
  %c_at.at3 = getelementptr [10 x float], ptr %c, i64 %j.at3, i64 %i.at3
  %a_at.at3 = getelementptr [10 x float], ptr %a, i64 %k.at3, i64 %i.at3
  %b_at.at3 = getelementptr [30 x float], ptr %b, i64 %j.at3, i64 %k.at3
  %next_i.at3 = add i64 %i.at3, 1
  %next_j.at3 = add i64 %j.at3, 1
  %next_k.at3 = add i64 %k.at3, 1
  %has_k.is_small = call i1 @_matmul.real_4(i64 %n, i64 20, i64 30, i1 zeroext true, ptr %c_at.at3, ptr %c_at.at2, ptr %c_at.at1, ptr %a_at.at3, ptr %a_at.at2, ptr %a_at.at0, ptr %b_at.at3, ptr %b_at.at0, ptr %b_at.at1)
  %has_k.is_left = and i1 %has_k, %has_k.is_small
  br i1 %has_k.is_left, label %columns, label %done, !dbg !1
  columns:
  %j = phi i64 [ %next_j, %rows_done ], [ 1, %depth ]
  %j_left = phi i64 [ %fewer_j, %rows_done ], [ 20, %depth ]
  %has_j = icmp sgt i64 %j_left, 0
  br i1 %has_j, label %rows, label %columns_done
  rows:
  %i = phi i64 [ %next_i, %body ], [ 1, %columns ]
  %i_left = phi i64 [ %fewer_i, %body ], [ %n, %columns ]
  %has_i = icmp sgt i64 %i_left, 0
  br i1 %has_i, label %body, label %rows_done
  body:
  %c_at = getelementptr inbounds [10 x float], ptr %c, i64 %j, i64 %i
  %old = load float, ptr %c_at, align 4
  %a_at = getelementptr [10 x float], ptr %a, i64 %k, i64 %i
  %left = load float, ptr %a_at, align 4
  %b_at = getelementptr [30 x float], ptr %b, i64 %j, i64 %k
  %right = load float, ptr %b_at, align 4
  %product = fmul float %left, %right
  %new = fadd float %old, %product
  store float %new, ptr %c_at, align 4
  %next_i = add nsw i64 %i, 1
  %fewer_i = sub i64 %i_left, 1
  br label %rows, !dbg !1
  rows_done:
  %next_j = add nsw i64 %j, 1
  %fewer_j = sub i64 %j_left, 1
  br label %columns
  columns_done:
  %next_k = add nsw i64 %k, 1
  %fewer_k = sub i64 %k_left, 1
  br label %depth
  done:
  ret void
}
define internal zeroext i1 @_matmul.real_4(i64 %rows, i64 %columns, i64 %depth, i1 zeroext %is_added, ptr %c, ptr %c_row, ptr %c_column, ptr %a, ptr %a_row, ptr %a_column, ptr %b, ptr %b_row, ptr %b_column) null_pointer_is_valid "target-features"="+atomics,+exception-handling,+simd128" alwaysinline {
  entry:
  %side = call i64 @llvm.smin.i64(i64 %rows, i64 %columns)
  %least = call i64 @llvm.smin.i64(i64 %side, i64 %depth)
  %is_small = icmp slt i64 %least, 8
  br i1 %is_small, label %done, label %large
  large:
  call void @manyhands_matmul_real_4(i64 %rows, i64 %columns, i64 %depth, i1 zeroext %is_added, ptr %c, ptr %c_row, ptr %c_column, ptr %a, ptr %a_row, ptr %a_column, ptr %b, ptr %b_row, ptr %b_column)
  br label %done
  done:
  ret i1 %is_small
}
