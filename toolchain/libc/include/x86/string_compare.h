/* The string comparisons of SSE4.2, of which SIMDe has only a few. */
#ifndef MANYHANDS_X86_STRING_COMPARE_H
#define MANYHANDS_X86_STRING_COMPARE_H

/* The number of elements in a vector, and one of them. */
X86 int x86_elements(int mode) { return mode & 1 ? 8 : 16; }
X86 int x86_element(__m128i a, int index, int mode) {
    if (mode & 1) return mode & 2 ? ((__v8hi)a)[index] : ((__v8hu)a)[index];
    return mode & 2 ? ((__v16qs)a)[index] : ((__v16qu)a)[index];
}

X86 int x86_implicit_length(__m128i a, int mode) {
    int length = 0;
    while (length < x86_elements(mode) && x86_element(a, length, mode) != 0) length++;
    return length;
}
X86 int x86_explicit_length(int length, int mode) {
    if (length > x86_elements(mode) || length < -x86_elements(mode)) return x86_elements(mode);
    return length < 0 ? -length : length;
}

/* Whether position `at` of the text `b` matches the set, ranges or string `a`. */
X86 int x86_matches(__m128i a, int a_length, __m128i b, int b_length, int at, int mode) {
    int value = x86_element(b, at, mode), method = mode >> 2 & 3, index;
    if (method == 2) {
        if (at >= a_length || at >= b_length) return at >= a_length && at >= b_length;
        return x86_element(a, at, mode) == value;
    }
    if (method == 3) {
        for (index = 0; index < a_length && at + index < x86_elements(mode); index++) {
            if (at + index >= b_length) return 0;
            if (x86_element(a, index, mode) != x86_element(b, at + index, mode)) return 0;
        }
        return 1;
    }
    /* A member of a set is a range of one value. */
    for (index = 0; at < b_length && index + method < a_length; index += 1 + method) {
        if (x86_element(a, index, mode) > value) continue;
        if (value <= x86_element(a, index + method, mode)) return 1;
    }
    return 0;
}

/* A bit for each position of `b`. */
static __inline__ int x86_compare(__m128i a, int a_length, __m128i b, int b_length, int mode) {
    int bits = 0, at;
    for (at = 0; at < x86_elements(mode); at++) {
        int is_negated = mode & 0x10 && (at < b_length || !(mode & 0x20));
        bits |= (x86_matches(a, a_length, b, b_length, at, mode) ^ is_negated) << at;
    }
    return bits;
}

X86 __m128i x86_match_mask(int bits, int mode) {
    __v16qs lanes = {0};
    int at;
    for (at = 0; at < 16; at++) lanes[at] = (signed char)-(bits >> (at >> (mode & 1)) & 1);
    return mode & 0x40 ? (__m128i)lanes : _mm_cvtsi32_si128(bits);
}
X86 int x86_match_index(int bits, int mode) {
    if (bits == 0) return x86_elements(mode);
    return mode & 0x40 ? 31 - __builtin_clz(bits) : __builtin_ctz(bits);
}

/* Defines the forms with explicit and with implicit lengths. */
#define X86_STRINGS(type, suffix, result)                                                          \
    X86 type _mm_cmpestr##suffix(__m128i a, int a_given, __m128i b, int b_given, int mode) {       \
        int a_length = x86_explicit_length(a_given, mode);                                         \
        int b_length = x86_explicit_length(b_given, mode);                                         \
        int bits = x86_compare(a, a_length, b, b_length, mode);                                    \
        return (void)bits, result;                                                                 \
    }                                                                                              \
    X86 type _mm_cmpistr##suffix(__m128i a, __m128i b, int mode) {                                 \
        int a_length = x86_implicit_length(a, mode), b_length = x86_implicit_length(b, mode);      \
        return _mm_cmpestr##suffix(a, a_length, b, b_length, mode);                                \
    }
#undef _mm_cmpestrs
#undef _mm_cmpestrz
#undef _mm_cmpistrs
#undef _mm_cmpistrz
X86_STRINGS(__m128i, m, x86_match_mask(bits, mode))
X86_STRINGS(int, i, x86_match_index(bits, mode))
X86_STRINGS(int, a, bits == 0 && b_length == x86_elements(mode))
X86_STRINGS(int, c, bits != 0)
X86_STRINGS(int, o, bits & 1)
X86_STRINGS(int, s, a_length < x86_elements(mode))
X86_STRINGS(int, z, b_length < x86_elements(mode))
#endif
