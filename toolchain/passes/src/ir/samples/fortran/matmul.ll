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
