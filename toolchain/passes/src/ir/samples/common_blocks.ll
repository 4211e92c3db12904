@block_ = common global [5 x double] zeroinitializer
@data_ = global { i32, double } { i32 1, double 2.0 }
@count = global i32 0
; becomes
@block_ = external global [5 x double], align 8
@manyhands.common.block_.40.empty. = weak constant i8 0
@data_ = global { i32, double } { i32 1, double 2.0 }, section "manyhands.common.data_"
@manyhands.common.data_.16.data. = weak constant i8 0
@count = global i32 0
