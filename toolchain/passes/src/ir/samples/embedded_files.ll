module asm ".section .rodata"
module asm "table:"
module asm "\09.byte 1, 2"
module asm ".previous"
; becomes
module asm ".section .rodata.assembly,\22\22,@"
module asm ".size table, 0\0Atable:"
module asm ".byte 1, 2"
module asm ".text"
