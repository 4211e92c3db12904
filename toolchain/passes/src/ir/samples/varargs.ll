define void @f(i32 %n, ...) {
  %list = alloca ptr
  call void @llvm.va_start.p0(ptr %list)
  %argp.cur = load ptr, ptr %list
  %argp.next = getelementptr inbounds i8, ptr %argp.cur, i64 4
  call void (i32, ...) @f(i32 1, i32 %n, double 2.0)
  ret void
}
; becomes
define void @f(i32 %n, ...) {
  %list = alloca ptr
  call void @llvm.va_start.p0(ptr %list)
  call void asm sideeffect "", "r"(i64 7883601134176332129)
  %argp.cur = load ptr, ptr %list
  %argp.next = getelementptr inbounds i8, ptr %argp.cur, i64 8
  call void (i32, ...) @f(i32 1, i32 %n, i32 0, double 2.0)
  ret void
}
