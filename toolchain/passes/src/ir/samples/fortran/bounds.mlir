module {
  func.func @f_(%arg0: !fir.ref<!fir.array<5xf32>>, %arg1: !fir.ref<i64>) {
    %c5 = arith.constant 5 : index loc("src/a.f90":2:1)
    %0 = fir.shape %c5 : (index) -> !fir.shape<1> loc("src/a.f90":2:1)
    %1:2 = hlfir.declare %arg0(%0) {uniq_name = "_QFfEmass"} : (!fir.ref<!fir.array<5xf32>>, !fir.shape<1>) -> (!fir.ref<!fir.array<5xf32>>, !fir.ref<!fir.array<5xf32>>) loc("src/a.f90":2:1)
    %2 = fir.load %arg1 : !fir.ref<i64> loc("src/a.f90":3:1)
    %i = fir.convert %2 : (i64) -> i64 loc("src/a.f90":3:1)
    %3 = hlfir.designate %1#0 (%i)  : (!fir.ref<!fir.array<5xf32>>, i64) -> !fir.ref<f32> loc("src/a.f90":3:1)
    return loc("src/a.f90":4:1)
  } loc("src/a.f90":1:1)
} loc("src/a.f90":0:0)
; becomes
module {
  func.func @f_(%arg0: !fir.ref<!fir.array<5xf32>>, %arg1: !fir.ref<i64>) {
    %c5 = arith.constant 5 : index loc("src/a.f90":2:1)
    %0 = fir.shape %c5 : (index) -> !fir.shape<1> loc("src/a.f90":2:1)
    %1:2 = hlfir.declare %arg0(%0) {uniq_name = "_QFfEmass"} : (!fir.ref<!fir.array<5xf32>>, !fir.shape<1>) -> (!fir.ref<!fir.array<5xf32>>, !fir.ref<!fir.array<5xf32>>) loc("src/a.f90":2:1)
    %2 = fir.load %arg1 : !fir.ref<i64> loc("src/a.f90":3:1)
    %i = fir.convert %2 : (i64) -> i64 loc("src/a.f90":3:1)
%bounds7_0_one = arith.constant 1 : index loc("src/a.f90":3:1)
%bounds7_0_at = arith.constant 0 : index loc("src/a.f90":3:1)
%bounds7_0_text = fir.address_of(@bounds7_0) : !fir.ref<!fir.char<1,52>> loc("src/a.f90":3:1)
%bounds7_0_0 = fir.convert %i : (i64) -> i64 loc("src/a.f90":3:1)
%bounds7_0_1 = fir.convert %i : (i64) -> i64 loc("src/a.f90":3:1)
%bounds7_0_2 = fir.convert %bounds7_0_one : (index) -> i64 loc("src/a.f90":3:1)
%bounds7_0_3 = fir.convert %bounds7_0_one : (index) -> i64 loc("src/a.f90":3:1)
%bounds7_0_4 = fir.convert %c5 : (index) -> i64 loc("src/a.f90":3:1)
%bounds7_0_5 = fir.convert %bounds7_0_text : (!fir.ref<!fir.char<1,52>>) -> i64 loc("src/a.f90":3:1)
fir.call @manyhands_check_bounds(%bounds7_0_0, %bounds7_0_1, %bounds7_0_2, %bounds7_0_3, %bounds7_0_4, %bounds7_0_5) : (i64, i64, i64, i64, i64, i64) -> () loc("src/a.f90":3:1)
    %3 = hlfir.designate %1#0 (%i)  : (!fir.ref<!fir.array<5xf32>>, i64) -> !fir.ref<f32> loc("src/a.f90":3:1)
    return loc("src/a.f90":4:1)
  } loc("src/a.f90":1:1)
fir.global internal @bounds7_0 constant : !fir.char<1,52> { %0 = fir.string_lit "\41\74\20\6C\69\6E\65\20\33\20\6F\66\20\66\69\6C\65\20\61\2E\66\39\30\00\64\69\6D\65\6E\73\69\6F\6E\20\31\20\6F\66\20\61\72\72\61\79\20\27\6D\61\73\73\27\00"(52) : !fir.char<1,52>
fir.has_value %0 : !fir.char<1,52> }
func.func private @manyhands_check_bounds(i64, i64, i64, i64, i64, i64) -> ()
} loc("src/a.f90":0:0)
