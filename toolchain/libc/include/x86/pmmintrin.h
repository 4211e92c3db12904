/* SSE3 intrinsics, such as horizontal addition and subtraction. */
#ifndef _PMMINTRIN_H_INCLUDED
#define _PMMINTRIN_H_INCLUDED
#include <emmintrin.h>

#define _MM_DENORMALS_ZERO_ON 0x40
#define _MM_DENORMALS_ZERO_OFF 0
#define _MM_DENORMALS_ZERO_MASK 0x40
#define _MM_GET_DENORMALS_ZERO_MODE() (_mm_getcsr() & _MM_DENORMALS_ZERO_MASK)
#define _MM_SET_DENORMALS_ZERO_MODE(mode) X86_SET_FIELD(_MM_DENORMALS_ZERO_MASK, mode)

X86 __m128i _mm_lddqu_si128(const __m128i *from) { return _mm_loadu_si128(from); }
X86 __m128 _mm_hadd_ps(__m128 a, __m128 b) {
    return (__m128){a[0] + a[1], a[2] + a[3], b[0] + b[1], b[2] + b[3]};
}
X86 __m128 _mm_hsub_ps(__m128 a, __m128 b) {
    return (__m128){a[0] - a[1], a[2] - a[3], b[0] - b[1], b[2] - b[3]};
}
X86 __m128 _mm_addsub_ps(__m128 a, __m128 b) {
    return (__m128){a[0] - b[0], a[1] + b[1], a[2] - b[2], a[3] + b[3]};
}
X86 __m128 _mm_movehdup_ps(__m128 a) { return (__m128){a[1], a[1], a[3], a[3]}; }
X86 __m128 _mm_moveldup_ps(__m128 a) { return (__m128){a[0], a[0], a[2], a[2]}; }
X86 __m128d _mm_hadd_pd(__m128d a, __m128d b) { return (__m128d){a[0] + a[1], b[0] + b[1]}; }
X86 __m128d _mm_hsub_pd(__m128d a, __m128d b) { return (__m128d){a[0] - a[1], b[0] - b[1]}; }
X86 __m128d _mm_addsub_pd(__m128d a, __m128d b) { return (__m128d){a[0] - b[0], a[1] + b[1]}; }
X86 __m128d _mm_movedup_pd(__m128d a) { return (__m128d){a[0], a[0]}; }
X86 __m128d _mm_loaddup_pd(const double *from) { return _mm_set1_pd(*from); }
#endif
