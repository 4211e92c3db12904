/* SSE's control and status register. See src/math/environment.c for what works. */
#ifndef MANYHANDS_X86_MXCSR_H
#define MANYHANDS_X86_MXCSR_H
#include "vectors.h"

#ifdef __cplusplus
extern "C" {
#endif
unsigned manyhands_get_mxcsr(void);
void manyhands_set_mxcsr(unsigned);
unsigned manyhands_test_flags(unsigned);
void manyhands_report_reciprocal(void);
#ifdef __cplusplus
}
#endif

X86 unsigned _mm_getcsr(void) { return manyhands_get_mxcsr(); }
X86 void _mm_setcsr(unsigned value) { manyhands_set_mxcsr(value); }
#define X86_SET_FIELD(mask, value) _mm_setcsr((_mm_getcsr() & ~(mask)) | (value))

#define _MM_EXCEPT_INVALID 0x01
#define _MM_EXCEPT_DENORM 0x02
#define _MM_EXCEPT_DIV_ZERO 0x04
#define _MM_EXCEPT_OVERFLOW 0x08
#define _MM_EXCEPT_UNDERFLOW 0x10
#define _MM_EXCEPT_INEXACT 0x20
#define _MM_EXCEPT_MASK 0x3f
#define _MM_GET_EXCEPTION_STATE() manyhands_test_flags(_MM_EXCEPT_MASK)
#define _MM_SET_EXCEPTION_STATE(flags) X86_SET_FIELD(_MM_EXCEPT_MASK, flags)

#define _MM_MASK_INVALID 0x80
#define _MM_MASK_DENORM 0x100
#define _MM_MASK_DIV_ZERO 0x200
#define _MM_MASK_OVERFLOW 0x400
#define _MM_MASK_UNDERFLOW 0x800
#define _MM_MASK_INEXACT 0x1000
#define _MM_MASK_MASK 0x1f80
#define _MM_GET_EXCEPTION_MASK() (_mm_getcsr() & _MM_MASK_MASK)
#define _MM_SET_EXCEPTION_MASK(mask) X86_SET_FIELD(_MM_MASK_MASK, mask)

#define _MM_ROUND_NEAREST 0
#define _MM_ROUND_DOWN 0x2000
#define _MM_ROUND_UP 0x4000
#define _MM_ROUND_TOWARD_ZERO 0x6000
#define _MM_ROUND_MASK 0x6000
#define _MM_GET_ROUNDING_MODE() (_mm_getcsr() & _MM_ROUND_MASK)
#define _MM_SET_ROUNDING_MODE(mode) X86_SET_FIELD(_MM_ROUND_MASK, mode)

#define _MM_FLUSH_ZERO_OFF 0
#define _MM_FLUSH_ZERO_ON 0x8000
#define _MM_FLUSH_ZERO_MASK 0x8000
#define _MM_GET_FLUSH_ZERO_MODE() (_mm_getcsr() & _MM_FLUSH_ZERO_MASK)
#define _MM_SET_FLUSH_ZERO_MODE(mode) X86_SET_FIELD(_MM_FLUSH_ZERO_MASK, mode)
#endif
