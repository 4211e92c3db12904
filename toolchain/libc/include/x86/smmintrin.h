/* SSE4.1 and SSE4.2. */
#ifndef _SMMINTRIN_H_INCLUDED
#define _SMMINTRIN_H_INCLUDED
#include <popcntintrin.h>
#include <tmmintrin.h>
#include <manyhands-simde/x86/sse4.2.h>

#include "string_compare.h"

#define _MM_FROUND_NO_EXC 8
#define _MM_MK_INSERTPS_NDX(from, to, zeros) ((from) << 6 | (to) << 4 | (zeros))
#define _MM_EXTRACT_FLOAT(into, vector, index) ((into) = ((__m128)(vector))[index])
#define _MM_PICK_OUT_PS(vector, index) _mm_set_ss(((__m128)(vector))[index])

/* All ones in the lanes whose bits are set. */
X86 __m128 x86_lanes_ps(int bits) { return (__m128)(((__v4si){1, 2, 4, 8} & bits) != 0); }
X86 __m128d x86_lanes_pd(int bits) { return (__m128d)(((__v2di){1, 2} & bits) != 0); }

/* The hardware adds the products pairwise. */
X86 __m128 x86_mm_dp_ps(__m128 a, __m128 b, int mask) {
    __m128 terms = _mm_and_ps(a * b, x86_lanes_ps(mask >> 4));
    float sum = (terms[0] + terms[1]) + (terms[2] + terms[3]);
    return _mm_and_ps(_mm_set1_ps(sum), x86_lanes_ps(mask));
}
X86 __m128d x86_mm_dp_pd(__m128d a, __m128d b, int mask) {
    __m128d terms = _mm_and_pd(a * b, x86_lanes_pd(mask >> 4));
    return _mm_and_pd(_mm_set1_pd(terms[0] + terms[1]), x86_lanes_pd(mask));
}
#endif
