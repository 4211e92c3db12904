declare void @step_(ptr, i32)
define void @solve_(ptr %x) {
  call void @step_(ptr %x, i32 0)
  ret void
}
; becomes
declare void @step_(ptr, i32)
define void @solve_(ptr %x) {
  call void @step_.adapter.void.ptr.i32(ptr %x, i32 0)
  ret void
}
@solve_.adapter.void.ptr = alias void (ptr), ptr @solve_
define weak void @step_.adapter.void.ptr.i32(ptr %p0, i32 %p1) noinline optnone {
  call void asm sideeffect "", "r"(i64 7883601044031238260)
  call void asm sideeffect "", "r"(ptr @step_.adapter.void.ptr.i32)
  call void asm sideeffect "", "r"(ptr @step_)
  call void asm sideeffect "", "r"(ptr @step_.is.compound)
  call void asm sideeffect "unreachable", "~{memory}"()
  store volatile ptr %p0, ptr null
  store volatile i32 %p1, ptr null
  ret void
}
@step_.is.compound = extern_weak constant i8
