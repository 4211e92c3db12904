define void @row(ptr %a, ptr %i, i64 %n) {
entry:
  br label %loop
loop:
  %counter = phi i64 [ 0, %entry ], [ %next, %body ]
  %continues = icmp slt i64 %counter, %n
  br i1 %continues, label %body, label %end
body:
  store i64 %counter, ptr %i
  %j = load i64, ptr %i
  %index = mul nsw i64 %j, 40
  %address = getelementptr double, ptr %a, i64 %index
  %x = load double, ptr %address, align 8
  %next = add i64 %counter, 1
  br label %loop, !dbg !1
end:
  ret void
}
define void @indexed(ptr %a, ptr %i, i64 %n) {
entry:
  br label %loop
loop:
  %counter = phi i64 [ 0, %entry ], [ %next, %body ]
  %continues = icmp slt i64 %counter, %n
  br i1 %continues, label %body, label %end
body:
  %at = getelementptr i64, ptr %i, i64 %counter
  %index = load i64, ptr %at
  %address = getelementptr double, ptr %a, i64 %index
  %x = load double, ptr %address, align 8
  %next = add i64 %counter, 1
  br label %loop, !dbg !1
end:
  ret void
}
define void @column(ptr %a, ptr %i, i64 %n) {
entry:
  br label %loop
loop:
  %counter = phi i64 [ 0, %entry ], [ %next, %body ]
  %continues = icmp slt i64 %counter, %n
  br i1 %continues, label %body, label %end
body:
  %start = mul nsw i64 %n, 40
  %index = add nsw i64 %start, %counter
  %address = getelementptr double, ptr %a, i64 %index
  %x = load double, ptr %address, align 8
  %next = add i64 %counter, 1
  br label %loop, !dbg !1
end:
  ret void
}
define void @unknown_stride(ptr %a, ptr %i, i64 %n) {
entry:
  br label %loop
loop:
  %counter = phi i64 [ 0, %entry ], [ %next, %body ]
  %continues = icmp slt i64 %counter, %n
  br i1 %continues, label %body, label %end
body:
  %index = mul nsw i64 %counter, %n
  %address = getelementptr double, ptr %a, i64 %index
  %x = load double, ptr %address, align 8
  %next = add i64 %counter, 1
  br label %loop, !dbg !1
end:
  ret void
}
define void @row_with_division(ptr %a, ptr %i, i64 %n) {
entry:
  br label %loop
loop:
  %counter = phi i64 [ 0, %entry ], [ %next, %body ]
  %continues = icmp slt i64 %counter, %n
  br i1 %continues, label %body, label %end
body:
  %index = mul nsw i64 %counter, 40
  %address = getelementptr double, ptr %a, i64 %index
  %x = load double, ptr %address, align 8
  %y = fdiv double %x, 3.0
  %next = add i64 %counter, 1
  br label %loop, !dbg !1
end:
  ret void
}
define void @where(ptr %a, i1 %is_set, i64 %n) {
entry:
  br label %loop
loop:
  %counter = phi i64 [ 0, %entry ], [ %next, %latch ]
  %continues = icmp slt i64 %counter, %n
  br i1 %continues, label %body, label %end
body:
  br i1 %is_set, label %set, label %latch
set:
  %address = getelementptr double, ptr %a, i64 %counter
  store double 0.0, ptr %address, align 8
  br label %latch
latch:
  %next = add i64 %counter, 1
  br label %loop
end:
  ret void
}
define void @elsewhere(ptr %a, i1 %is_set, i64 %n) {
entry:
  br label %loop
loop:
  %counter = phi i64 [ 0, %entry ], [ %next, %latch ]
  %continues = icmp slt i64 %counter, %n
  br i1 %continues, label %body, label %end
body:
  br i1 %is_set, label %latch, label %set
set:
  %address = getelementptr double, ptr %a, i64 %counter
  store double 0.0, ptr %address, align 8
  br label %latch
latch:
  %next = add i64 %counter, 1
  br label %loop
end:
  ret void
}
; becomes
target triple = "wasm64-unknown-wasip1"
target datalayout = "e-m:e-p:64:64-p10:8:8-p20:8:8-i64:64-i128:128-n32:64-S128-ni:1:10:20"
!1000000000 = distinct !{!1000000000, !1000000001}
!1000000001 = !{!"llvm.loop.vectorize.enable", i1 false}
define void @row(ptr %a, ptr %i, i64 %n) null_pointer_is_valid "target-features"="+atomics,+exception-handling,+simd128" {
  entry:
  br label %loop
  loop:
  %counter = phi i64 [ 0, %entry ], [ %next, %body ]
  %continues = icmp slt i64 %counter, %n
  br i1 %continues, label %body, label %end
  body:
  store i64 %counter, ptr %i
  %j = load i64, ptr %i
  %index = mul nsw i64 %j, 40
  %address = getelementptr double, ptr %a, i64 %index
  %x = load double, ptr %address, align 8
  %next = add i64 %counter, 1
  br label %loop, !dbg !1, !llvm.loop !1000000000
  end:
  ret void
}
define void @indexed(ptr %a, ptr %i, i64 %n) null_pointer_is_valid "target-features"="+atomics,+exception-handling,+simd128" {
  entry:
  br label %loop
  loop:
  %counter = phi i64 [ 0, %entry ], [ %next, %body ]
  %continues = icmp slt i64 %counter, %n
  br i1 %continues, label %body, label %end
  body:
  %at = getelementptr i64, ptr %i, i64 %counter
  %index = load i64, ptr %at
  %address = getelementptr double, ptr %a, i64 %index
  %x = load double, ptr %address, align 8
  %next = add i64 %counter, 1
  br label %loop, !dbg !1, !llvm.loop !1000000000
  end:
  ret void
}
define void @column(ptr %a, ptr %i, i64 %n) null_pointer_is_valid "target-features"="+atomics,+exception-handling,+simd128" {
  entry:
  br label %loop
  loop:
  %counter = phi i64 [ 0, %entry ], [ %next, %body ]
  %continues = icmp slt i64 %counter, %n
  br i1 %continues, label %body, label %end
  body:
  %start = mul nsw i64 %n, 40
  %index = add nsw i64 %start, %counter
  %address = getelementptr double, ptr %a, i64 %index
  %x = load double, ptr %address, align 8
  %next = add i64 %counter, 1
  br label %loop, !dbg !1
  end:
  ret void
}
define void @unknown_stride(ptr %a, ptr %i, i64 %n) null_pointer_is_valid "target-features"="+atomics,+exception-handling,+simd128" {
  entry:
  br label %loop
  loop:
  %counter = phi i64 [ 0, %entry ], [ %next, %body ]
  %continues = icmp slt i64 %counter, %n
  br i1 %continues, label %body, label %end
  body:
  %index = mul nsw i64 %counter, %n
  %address = getelementptr double, ptr %a, i64 %index
  %x = load double, ptr %address, align 8
  %next = add i64 %counter, 1
  br label %loop, !dbg !1
  end:
  ret void
}
define void @row_with_division(ptr %a, ptr %i, i64 %n) null_pointer_is_valid "target-features"="+atomics,+exception-handling,+simd128" {
  entry:
  br label %loop
  loop:
  %counter = phi i64 [ 0, %entry ], [ %next, %body ]
  %continues = icmp slt i64 %counter, %n
  br i1 %continues, label %body, label %end
  body:
  %index = mul nsw i64 %counter, 40
  %address = getelementptr double, ptr %a, i64 %index
  %x = load double, ptr %address, align 8
  %y = fdiv double %x, 3.0
  %next = add i64 %counter, 1
  br label %loop, !dbg !1
  end:
  ret void
}
define void @where(ptr %a, i1 zeroext %is_set, i64 %n) null_pointer_is_valid "target-features"="+atomics,+exception-handling,+simd128" {
  entry:
  br label %loop
  loop:
  %counter = phi i64 [ 0, %entry ], [ %next, %latch ]
  %continues = icmp slt i64 %counter, %n
  br i1 %continues, label %body, label %end
  body:
  br i1 %is_set, label %set, label %latch
  set:
  %address = getelementptr double, ptr %a, i64 %counter
  store double 0.0, ptr %address, align 8
  br label %latch
  latch:
  %next = add i64 %counter, 1
  br label %loop, !llvm.loop !1000000000
  end:
  ret void
}
define void @elsewhere(ptr %a, i1 zeroext %is_set, i64 %n) null_pointer_is_valid "target-features"="+atomics,+exception-handling,+simd128" {
  entry:
  br label %loop
  loop:
  %counter = phi i64 [ 0, %entry ], [ %next, %latch ]
  %continues = icmp slt i64 %counter, %n
  br i1 %continues, label %body, label %end
  body:
  br i1 %is_set, label %latch, label %set
  set:
  %address = getelementptr double, ptr %a, i64 %counter
  store double 0.0, ptr %address, align 8
  br label %latch
  latch:
  %next = add i64 %counter, 1
  br label %loop, !llvm.loop !1000000000
  end:
  ret void
}
