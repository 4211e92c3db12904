@text = constant [12 x i8] c"= { builtin "
attributes #0 = { builtin allocsize(0) }
attributes #1 = { nobuiltin nounwind }
; becomes
@text = constant [12 x i8] c"= { builtin "
attributes #0 = { nobuiltin allocsize(0) }
attributes #1 = { nobuiltin nounwind }
