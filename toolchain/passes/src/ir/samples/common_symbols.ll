@n = common global i32 0
@text = constant [10 x i8] c" = common "
; becomes
@n = weak global i32 0
@text = constant [10 x i8] c" = common "
