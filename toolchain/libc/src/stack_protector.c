/* Debian builds some of clang's own routines, such as `%` for `__int128`, with a stack protector,
 * whose symbols older C libraries lack. */
#include <stdint.h>

#include "ours.h"

OURS uintptr_t __stack_chk_guard = 0xff0a0d00;
OURS _Noreturn void __stack_chk_fail(void) { manyhands_give_up("stack smashing detected", ""); }
