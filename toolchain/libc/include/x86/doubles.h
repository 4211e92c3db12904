/* The double-precision intrinsics of SSE2. */
#ifndef MANYHANDS_X86_DOUBLES_H
#define MANYHANDS_X86_DOUBLES_H

X86 __m128d _mm_set_pd(double b, double a) { return (__m128d){a, b}; }
X86 __m128d _mm_setr_pd(double a, double b) { return (__m128d){a, b}; }
X86 __m128d _mm_set1_pd(double a) { return (__m128d){a, a}; }
X86 __m128d _mm_set_pd1(double a) { return (__m128d){a, a}; }
X86 __m128d _mm_set_sd(double a) { return (__m128d){a, 0}; }
X86 __m128d _mm_setzero_pd(void) { return (__m128d){0, 0}; }
X86 __m128d _mm_undefined_pd(void) { return _mm_setzero_pd(); }
X86 __m128d _mm_loadu_pd(const double *from) { return (__m128d)wasm_v128_load(from); }
X86 __m128d _mm_load_pd(const double *from) { return *(const __m128d *)from; }
X86 __m128d _mm_load1_pd(const double *from) { return _mm_set1_pd(*from); }
X86 __m128d _mm_load_pd1(const double *from) { return _mm_set1_pd(*from); }
X86 __m128d _mm_load_sd(const double *from) { return _mm_set_sd(*from); }
X86 __m128d _mm_loadr_pd(const double *from) { return (__m128d){from[1], from[0]}; }
X86 __m128d _mm_loadl_pd(__m128d a, const double *from) { return (__m128d){*from, a[1]}; }
X86 __m128d _mm_loadh_pd(__m128d a, const double *from) { return (__m128d){a[0], *from}; }
X86 void _mm_storeu_pd(double *to, __m128d a) { wasm_v128_store(to, X86_WASM(a)); }
X86 void _mm_store_pd(double *to, __m128d a) { *(__m128d *)to = a; }
X86 void _mm_stream_pd(double *to, __m128d a) { *(__m128d *)to = a; }
X86 void _mm_store_sd(double *to, __m128d a) { *to = a[0]; }
X86 void _mm_storel_pd(double *to, __m128d a) { *to = a[0]; }
X86 void _mm_storeh_pd(double *to, __m128d a) { *to = a[1]; }
X86 void _mm_store1_pd(double *to, __m128d a) { _mm_store_pd(to, _mm_set1_pd(a[0])); }
X86 void _mm_storer_pd(double *to, __m128d a) { _mm_store_pd(to, (__m128d){a[1], a[0]}); }

X86_TWO(_mm_add_pd, __m128d, __m128d, a + b)
X86_TWO(_mm_sub_pd, __m128d, __m128d, a - b)
X86_TWO(_mm_mul_pd, __m128d, __m128d, a *b)
X86_TWO(_mm_div_pd, __m128d, __m128d, a / b)
X86_TWO(_mm_min_pd, __m128d, __m128d, wasm_f64x2_pmin(X86_WASM(b), X86_WASM(a)))
X86_TWO(_mm_max_pd, __m128d, __m128d, wasm_f64x2_pmax(X86_WASM(b), X86_WASM(a)))
X86_ONE(_mm_sqrt_pd, __m128d, __m128d, wasm_f64x2_sqrt(X86_WASM(a)))
X86_FIRST(_mm_add_sd, __m128d, _mm_add_pd)
X86_FIRST(_mm_sub_sd, __m128d, _mm_sub_pd)
X86_FIRST(_mm_mul_sd, __m128d, _mm_mul_pd)
X86_FIRST(_mm_div_sd, __m128d, _mm_div_pd)
X86_FIRST(_mm_min_sd, __m128d, _mm_min_pd)
X86_FIRST(_mm_max_sd, __m128d, _mm_max_pd)
X86 __m128d _mm_sqrt_sd(__m128d a, __m128d b) { return (__m128d){_mm_sqrt_pd(b)[0], a[1]}; }

X86_TWO(_mm_and_pd, __m128d, __m128i, a &b)
X86_TWO(_mm_andnot_pd, __m128d, __m128i, ~a & b)
X86_TWO(_mm_or_pd, __m128d, __m128i, a | b)
X86_TWO(_mm_xor_pd, __m128d, __m128i, a ^ b)

#define X86_COMPARE_PD(name, expression)                                                           \
    X86_TWO(_mm_cmp##name##_pd, __m128d, __m128d, expression)                                      \
    X86_FIRST(_mm_cmp##name##_sd, __m128d, _mm_cmp##name##_pd)
X86_COMPARE_PD(eq, a == b)
X86_COMPARE_PD(lt, a < b)
X86_COMPARE_PD(le, a <= b)
X86_COMPARE_PD(gt, a > b)
X86_COMPARE_PD(ge, a >= b)
X86_COMPARE_PD(neq, a != b)
X86_COMPARE_PD(nlt, ~(a < b))
X86_COMPARE_PD(nle, ~(a <= b))
X86_COMPARE_PD(ngt, ~(a > b))
X86_COMPARE_PD(nge, ~(a >= b))
X86_COMPARE_PD(ord, (a == a) & (b == b))
X86_COMPARE_PD(unord, (a != a) | (b != b))
#define X86_IS_PD(name, operation)                                                                 \
    X86 int _mm_comi##name##_sd(__m128d a, __m128d b) { return a[0] operation b[0]; }              \
    X86 int _mm_ucomi##name##_sd(__m128d a, __m128d b) { return a[0] operation b[0]; }
X86_IS_PD(eq, ==)
X86_IS_PD(lt, <)
X86_IS_PD(le, <=)
X86_IS_PD(gt, >)
X86_IS_PD(ge, >=)
X86_IS_PD(neq, !=)

#define _mm_shuffle_pd(a, b, imm)                                                                  \
    ((__m128d)__builtin_shufflevector((__m128d)(a), (__m128d)(b), (imm) & 1, ((imm) >> 1 & 1) + 2))
X86 __m128d _mm_unpacklo_pd(__m128d a, __m128d b) { return (__m128d){a[0], b[0]}; }
X86 __m128d _mm_unpackhi_pd(__m128d a, __m128d b) { return (__m128d){a[1], b[1]}; }
X86 __m128d _mm_move_sd(__m128d a, __m128d b) { return (__m128d){b[0], a[1]}; }
X86 int _mm_movemask_pd(__m128d a) { return (int)wasm_i64x2_bitmask(X86_WASM(a)); }

X86 double _mm_cvtsd_f64(__m128d a) { return a[0]; }
X86 int _mm_cvttsd_si32(__m128d a) { return x86_whole(__builtin_trunc(a[0])); }
X86 int _mm_cvtsd_si32(__m128d a) { return x86_whole(__builtin_rint(a[0])); }
X86 __m128d _mm_cvtsi32_sd(__m128d a, int b) { return (__m128d){b, a[1]}; }
X86 __m128d _mm_cvtsi64_sd(__m128d a, long long b) { return (__m128d){(double)b, a[1]}; }
X86 __m128 _mm_cvtsd_ss(__m128 a, __m128d b) { return (__m128){(float)b[0], a[1], a[2], a[3]}; }
X86 __m128d _mm_cvtss_sd(__m128d a, __m128 b) { return (__m128d){b[0], a[1]}; }
X86 __m128d _mm_cvtps_pd(__m128 a) { return (__m128d){a[0], a[1]}; }
X86 __m128 _mm_cvtpd_ps(__m128d a) { return (__m128){(float)a[0], (float)a[1], 0, 0}; }
X86 __m128d _mm_cvtepi32_pd(__m128i a) { return (__m128d){((x86_i32)a)[0], ((x86_i32)a)[1]}; }
X86 __m128i _mm_cvttpd_epi32(__m128d a) {
    return (__m128i)(x86_i32){x86_whole(__builtin_trunc(a[0])),
                              x86_whole(__builtin_trunc(a[1])), 0, 0};
}
X86 __m128i _mm_cvtpd_epi32(__m128d a) {
    return (__m128i)(x86_i32){x86_whole(__builtin_rint(a[0])),
                              x86_whole(__builtin_rint(a[1])), 0, 0};
}
#endif
