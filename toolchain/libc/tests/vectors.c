/* Prints a checksum of each x86 intrinsic's results over many operands.
 *
 * The output must be the same on x86 (`cc -msse4.1`) and on WebAssembly with `include/x86`. */
#include <smmintrin.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

enum { OPERANDS = 24 };
static union {
    __m128i i;
    __m128 f;
    __m128d d;
    uint64_t words[2];
    float floats[4];
    double doubles[2];
} operands[OPERANDS];

/* Fills `operands` with boundary values and pseudo-random values. */
static void prepare(int float_kind) {
    static const float floats[] = {
        0, -0.0f, 1, -1.5f, 2.5f, 3e9f, -3e9f, 1e-40f, 2147483648.0f, 0.1f, 7};
    static const double doubles[] = {
        0, -0.0, 1, -1.5, 2.5, 3e9, -3e9, 1e-310, 2147483647.5, 0.1, 7};
    static const uint64_t words[] = {
        0, ~0ULL, 0x8000800080008000, 0x7fff7fff7fff7fff, 0x8080808080808080, 0x7f7f7f7f7f7f7f7f,
        0x0001000200030004, 0x80000000ffffffff, 5, 17, 64};
    uint64_t state = 1;
    for (int i = 0; i < OPERANDS; i++) {
        for (int half = 0; half < 2; half++) {
            state = state * 6364136223846793005ULL + 1442695040888963407ULL;
            unsigned at = (unsigned)(state >> 33) % 11, other = (unsigned)(state >> 40) % 11;
            operands[i].words[half] = i < 12 ? words[at] : state ^ state >> 29;
            if (float_kind == 1) {
                operands[i].floats[2 * half] = floats[at];
                operands[i].floats[2 * half + 1] = floats[other];
            } else if (float_kind == 2) {
                operands[i].doubles[half] = doubles[at];
            }
        }
    }
}

static uint64_t sum;
static void add(const void *result, size_t size) {
    const unsigned char *bytes = result;
    for (size_t i = 0; i < size; i++) sum = (sum ^ bytes[i]) * 0x100000001b3ULL;
}
static void print_checksum(const char *name) {
    printf("%s %016llx\n", name, (unsigned long long)sum);
    sum = 0xcbf29ce484222325ULL;
}

/* Prints the checksum of `expression` over all pairs of operands. */
#define EACH(name, expression)                                                                     \
    do {                                                                                           \
        for (int i = 0; i < OPERANDS; i++) {                                                       \
            for (int j = 0; j < OPERANDS; j++) {                                                   \
                __m128i a = operands[i].i, b = operands[j].i;                                      \
                __m128 x = operands[i].f, y = operands[j].f;                                       \
                __m128d v = operands[i].d, w = operands[j].d;                                      \
                (void)a, (void)b, (void)x, (void)y, (void)v, (void)w;                              \
                __typeof__(expression) result = expression;                                        \
                add(&result, sizeof result);                                                       \
            }                                                                                      \
        }                                                                                          \
        print_checksum(name);                                                                      \
    } while (0)
#define I2(name) EACH(#name, _mm_##name(a, b));
#define I1(name) EACH(#name, _mm_##name(a));
#define F2(name) EACH(#name, _mm_##name##_ps(x, y)); EACH(#name "_ss", _mm_##name##_ss(x, y));
#define D2(name) EACH(#name "_pd", _mm_##name##_pd(v, w)); EACH(#name "_sd", _mm_##name##_sd(v, w));
#define IS(name)                                                                                   \
    EACH("comi" #name, _mm_comi##name##_ss(x, y) + 2 * _mm_ucomi##name##_sd(v, w));
#define BY(name, by) EACH(#name " " #by, _mm_##name(a, by));

static void integers(void) {
    I2(add_epi8) I2(add_epi16) I2(add_epi32) I2(add_epi64) I2(sub_epi8) I2(sub_epi16) I2(sub_epi32)
    I2(sub_epi64) I2(adds_epi8) I2(adds_epi16) I2(adds_epu8) I2(adds_epu16) I2(subs_epi8)
    I2(subs_epi16) I2(subs_epu8) I2(subs_epu16) I2(avg_epu8) I2(avg_epu16) I2(min_epi16)
    I2(max_epi16) I2(min_epu8) I2(max_epu8) I2(madd_epi16) I2(mullo_epi16) I2(mulhi_epi16)
    I2(mulhi_epu16) I2(mul_epu32) I2(sad_epu8) I2(packs_epi16) I2(packs_epi32) I2(packus_epi16)
    I2(and_si128) I2(andnot_si128) I2(or_si128) I2(xor_si128) I2(cmpeq_epi8) I2(cmpeq_epi16)
    I2(cmpeq_epi32) I2(cmpgt_epi8) I2(cmpgt_epi16) I2(cmpgt_epi32) I2(cmplt_epi8) I2(cmplt_epi16)
    I2(cmplt_epi32) I2(unpacklo_epi8) I2(unpackhi_epi8) I2(unpacklo_epi16) I2(unpackhi_epi16)
    I2(unpacklo_epi32) I2(unpackhi_epi32) I2(unpacklo_epi64) I2(unpackhi_epi64) I2(sll_epi16)
    I2(sll_epi32) I2(sll_epi64) I2(srl_epi16) I2(srl_epi32) I2(srl_epi64) I2(sra_epi16)
    I2(sra_epi32) I1(movemask_epi8) I1(move_epi64) I1(cvtsi128_si32) I1(cvtepi32_ps) I1(cvtepi32_pd)
    BY(slli_epi16, 3) BY(slli_epi16, 16) BY(slli_epi32, 31) BY(slli_epi64, 40) BY(srli_epi16, 15)
    BY(srli_epi32, 32) BY(srli_epi64, 1) BY(srai_epi16, 20) BY(srai_epi32, 7) BY(slli_si128, 5)
    BY(srli_si128, 11) BY(slli_si128, 16) BY(srli_si128, 17) BY(shuffle_epi32, 0x1b)
    BY(shufflelo_epi16, 0x93) BY(shufflehi_epi16, 0x4e) BY(extract_epi16, 5)
    EACH("insert_epi16", _mm_insert_epi16(a, 0x1234, 6));
}

static void newer_integers(void) {
    I2(shuffle_epi8) I2(sign_epi8) I2(sign_epi16) I2(sign_epi32) I2(hadd_epi16) I2(hsub_epi16)
    I2(hadd_epi32) I2(hsub_epi32) I2(hadds_epi16) I2(maddubs_epi16) I2(mulhrs_epi16) I1(abs_epi8)
    I1(abs_epi16) I1(abs_epi32) I2(min_epi8) I2(max_epi8) I2(min_epu16) I2(max_epu16) I2(min_epi32)
    I2(max_epi32) I2(min_epu32) I2(max_epu32) I2(packus_epi32) I2(mullo_epi32) I2(cmpeq_epi64)
    I2(mul_epi32) I1(cvtepi8_epi16) I1(cvtepu8_epi16) I1(cvtepi8_epi32) I1(cvtepu8_epi32)
    I1(cvtepi16_epi32) I1(cvtepu16_epi32) I1(cvtepi16_epi64) I1(cvtepu16_epi64) I1(cvtepi32_epi64)
    I1(cvtepu32_epi64) I2(testz_si128) I2(testc_si128)
    EACH("alignr 5", _mm_alignr_epi8(a, b, 5));
    EACH("alignr 19", _mm_alignr_epi8(a, b, 19));
    EACH("blendv", _mm_blendv_epi8(a, b, _mm_add_epi8(a, b)));
    EACH("blend", _mm_blend_epi16(a, b, 0xb2));
    EACH("extract", _mm_extract_epi8(a, 9) + _mm_extract_epi32(b, 2));
    EACH("insert", _mm_insert_epi32(_mm_insert_epi8(a, 77, 3), 99, 2));
}

static void floats(void) {
    F2(add) F2(sub) F2(mul) F2(min) F2(max) F2(cmpeq) F2(cmplt) F2(cmple) F2(cmpgt) F2(cmpge)
    F2(cmpneq) F2(cmpnlt) F2(cmpnle) F2(cmpngt) F2(cmpnge) F2(cmpord) F2(cmpunord)
    EACH("div_ps", _mm_div_ps(x, _mm_add_ps(_mm_mul_ps(y, y), _mm_set1_ps(1))));
    EACH("sqrt_ps", _mm_sqrt_ps(_mm_mul_ps(x, x)));
    EACH("logic_ps", _mm_andnot_ps(_mm_and_ps(x, y), _mm_xor_ps(_mm_or_ps(x, y), x)));
    EACH("shuffle_ps", _mm_shuffle_ps(x, y, _MM_SHUFFLE(0, 3, 1, 2)));
    EACH("unpack_ps", _mm_unpackhi_ps(_mm_unpacklo_ps(x, y), y));
    EACH("move_ps", _mm_movehl_ps(_mm_movelh_ps(x, y), _mm_move_ss(x, y)));
    EACH("movemask_ps", _mm_movemask_ps(x));
    EACH("cvtps_epi32", _mm_cvtps_epi32(x));
    EACH("cvttps_epi32", _mm_cvttps_epi32(x));
    EACH("cvtss_si32", _mm_cvtss_si32(x) ^ _mm_cvttss_si32(y));
    EACH("hadd_ps", _mm_hadd_ps(x, y));
    EACH("hsub_ps", _mm_hsub_ps(x, y));
    EACH("addsub_ps", _mm_addsub_ps(x, y));
    EACH("dup_ps", _mm_unpacklo_ps(_mm_movehdup_ps(x), _mm_moveldup_ps(y)));
    EACH("blendv_ps", _mm_blendv_ps(x, y, _mm_mul_ps(x, y)));
    EACH("round_ps", _mm_add_ps(_mm_floor_ps(x), _mm_round_ps(y, _MM_FROUND_TO_ZERO)));
}

static void doubles(void) {
    D2(add) D2(sub) D2(mul) D2(min) D2(max) D2(cmpeq) D2(cmplt) D2(cmple) D2(cmpgt) D2(cmpge)
    D2(cmpneq) D2(cmpnlt) D2(cmpnle) D2(cmpngt) D2(cmpnge) D2(cmpord) D2(cmpunord)
    IS(eq) IS(lt) IS(le) IS(gt) IS(ge) IS(neq)
    EACH("sqrt_pd", _mm_sqrt_pd(_mm_mul_pd(v, v)));
    EACH("sqrt_sd", _mm_sqrt_sd(v, _mm_mul_pd(w, w)));
    EACH("shuffle_pd", _mm_shuffle_pd(v, w, 1));
    EACH("movemask_pd", _mm_movemask_pd(v));
    EACH("cvtpd_epi32", _mm_cvtpd_epi32(v));
    EACH("cvttpd_epi32", _mm_cvttpd_epi32(v));
    EACH("cvtsd_si32", _mm_cvtsd_si32(v) ^ _mm_cvttsd_si32(w));
    EACH("cvtpd_ps", _mm_cvtpd_ps(v));
    EACH("cvtps_pd", _mm_cvtps_pd(_mm_cvtpd_ps(v)));
    EACH("hadd_pd", _mm_hadd_pd(v, w));
    EACH("addsub_pd", _mm_addsub_pd(v, w));
    EACH("round_pd", _mm_add_pd(_mm_ceil_pd(v), _mm_round_pd(w, _MM_FROUND_TO_NEAREST_INT)));
}

int main(void) {
    sum = 0xcbf29ce484222325ULL;
    prepare(0);
    integers();
    newer_integers();
    prepare(1);
    floats();
    prepare(2);
    doubles();
    return 0;
}
