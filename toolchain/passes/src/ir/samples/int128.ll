define i64 @f(i128 %a, i128 %b, i64 %c) {
  %sum = add nuw nsw i128 %a, 1
  %product = mul i128 %a, %b
  %narrow = sub i64 %c, 1
  ret i64 %narrow
}
; becomes
define i64 @f(i128 %a, i128 %b, i64 %c) {
  %wide.1.shifted0 = lshr i128 %a, 64
  %wide.1.low0 = trunc i128 %a to i64
  %wide.1.high0 = trunc i128 %wide.1.shifted0 to i64
  %wide.1.shifted1 = lshr i128 1, 64
  %wide.1.low1 = trunc i128 1 to i64
  %wide.1.high1 = trunc i128 %wide.1.shifted1 to i64
  %wide.1.pair = call { i64, i64 } asm "local.get $2\0Alocal.get $4\0Ai64.add\0Alocal.get $3\0Alocal.get $5\0Ai64.add\0Alocal.get $2\0Alocal.get $4\0Ai64.add\0Alocal.get $2\0Ai64.lt_u\0Ai64.extend_i32_u\0Ai64.add\0Alocal.set $1\0Alocal.set $0", "=r,=r,r,r,r,r"(i64 %wide.1.low0, i64 %wide.1.high0, i64 %wide.1.low1, i64 %wide.1.high1) nounwind willreturn memory(none)
  %wide.1.low = extractvalue { i64, i64 } %wide.1.pair, 0
  %wide.1.high = extractvalue { i64, i64 } %wide.1.pair, 1
  %wide.1.low.wide = zext i64 %wide.1.low to i128
  %wide.1.high.wide = zext i64 %wide.1.high to i128
  %wide.1.high.shifted = shl i128 %wide.1.high.wide, 64
  %sum = or i128 %wide.1.high.shifted, %wide.1.low.wide
  %wide.2.shifted0 = lshr i128 %a, 64
  %wide.2.low0 = trunc i128 %a to i64
  %wide.2.high0 = trunc i128 %wide.2.shifted0 to i64
  %wide.2.shifted1 = lshr i128 %b, 64
  %wide.2.low1 = trunc i128 %b to i64
  %wide.2.high1 = trunc i128 %wide.2.shifted1 to i64
  %wide.2.pair = call { i64, i64 } asm "local.get $2\0Alocal.get $3\0Ai64.mul\0Alocal.get $2\0Ai64.const 32\0Ai64.shr_u\0Alocal.get $3\0Ai64.const 32\0Ai64.shr_u\0Ai64.mul\0Alocal.get $2\0Ai64.const 32\0Ai64.shr_u\0Alocal.get $3\0Ai64.const 4294967295\0Ai64.and\0Ai64.mul\0Alocal.get $2\0Ai64.const 4294967295\0Ai64.and\0Alocal.get $3\0Ai64.const 4294967295\0Ai64.and\0Ai64.mul\0Ai64.const 32\0Ai64.shr_u\0Ai64.add\0Ai64.const 32\0Ai64.shr_u\0Ai64.add\0Alocal.get $2\0Ai64.const 32\0Ai64.shr_u\0Alocal.get $3\0Ai64.const 4294967295\0Ai64.and\0Ai64.mul\0Alocal.get $2\0Ai64.const 4294967295\0Ai64.and\0Alocal.get $3\0Ai64.const 4294967295\0Ai64.and\0Ai64.mul\0Ai64.const 32\0Ai64.shr_u\0Ai64.add\0Ai64.const 4294967295\0Ai64.and\0Alocal.get $2\0Ai64.const 4294967295\0Ai64.and\0Alocal.get $3\0Ai64.const 32\0Ai64.shr_u\0Ai64.mul\0Ai64.add\0Ai64.const 32\0Ai64.shr_u\0Ai64.add\0Alocal.set $1\0Alocal.set $0", "=r,=r,r,r"(i64 %wide.2.low0, i64 %wide.2.low1) nounwind willreturn memory(none)
  %wide.2.low = extractvalue { i64, i64 } %wide.2.pair, 0
  %wide.2.high = extractvalue { i64, i64 } %wide.2.pair, 1
  %wide.2.first = mul i64 %wide.2.low0, %wide.2.high1
  %wide.2.first.sum = add i64 %wide.2.high, %wide.2.first
  %wide.2.second = mul i64 %wide.2.high0, %wide.2.low1
  %wide.2.second.sum = add i64 %wide.2.first.sum, %wide.2.second
  %wide.2.low.wide = zext i64 %wide.2.low to i128
  %wide.2.high.wide = zext i64 %wide.2.second.sum to i128
  %wide.2.high.shifted = shl i128 %wide.2.high.wide, 64
  %product = or i128 %wide.2.high.shifted, %wide.2.low.wide
  %narrow = sub i64 %c, 1
  ret i64 %narrow
}
