  %3 = hlfir.reshape %0#0 %1 : (!fir.box<!fir.array<?xf32>>, !hlfir.expr<2xi32>) -> !hlfir.expr<?x?xf32>
  %4 = hlfir.reshape %0#0 %1 pad %2 : (!fir.box<!fir.array<?xf32>>, !hlfir.expr<2xi32>, !hlfir.expr<3xf32>) -> !hlfir.expr<?x?xf32> loc("a.f":2:1)
; becomes
  %3 = hlfir.reshape %0#0 %1 : (!fir.box<!fir.array<?xf32>>, !hlfir.expr<2xi32>) -> !hlfir.expr<?x?xf32>
%order1 = fir.absent !fir.box<!fir.array<?xi32>>
  %4 = hlfir.reshape %0#0 %1 pad %2 order %order1 : (!fir.box<!fir.array<?xf32>>, !hlfir.expr<2xi32>, !hlfir.expr<3xf32>, !fir.box<!fir.array<?xi32>>) -> !hlfir.expr<?x?xf32> loc("a.f":2:1)
