/* GCC's interface to CPUID. */
#ifndef MANYHANDS_CPUID_H
#define MANYHANDS_CPUID_H
#include <cpu_model.h>

/* Leaf 1, ECX. */
#define bit_SSE3 (1u << 0)
#define bit_PCLMUL (1u << 1)
#define bit_SSSE3 (1u << 9)
#define bit_FMA (1u << 12)
#define bit_CMPXCHG16B (1u << 13)
#define bit_SSE4_1 (1u << 19)
#define bit_SSE4_2 (1u << 20)
#define bit_MOVBE (1u << 22)
#define bit_POPCNT (1u << 23)
#define bit_AES (1u << 25)
#define bit_XSAVE (1u << 26)
#define bit_OSXSAVE (1u << 27)
#define bit_AVX (1u << 28)
#define bit_F16C (1u << 29)
#define bit_RDRND (1u << 30)
/* Leaf 1, EDX. */
#define bit_CMOV (1u << 15)
#define bit_MMX (1u << 23)
#define bit_FXSAVE (1u << 24)
#define bit_SSE (1u << 25)
#define bit_SSE2 (1u << 26)
/* Leaf 7, EBX. */
#define bit_BMI (1u << 3)
#define bit_AVX2 (1u << 5)
#define bit_BMI2 (1u << 8)
#define bit_AVX512F (1u << 16)
#define bit_AVX512DQ (1u << 17)
#define bit_RDSEED (1u << 18)
#define bit_ADX (1u << 19)
#define bit_AVX512IFMA (1u << 21)
#define bit_AVX512CD (1u << 28)
#define bit_SHA (1u << 29)
#define bit_AVX512BW (1u << 30)
#define bit_AVX512VL (1u << 31)
/* Leaf 0x80000001, ECX. */
#define bit_ABM (1u << 5)
#define bit_LZCNT (1u << 5)
#define bit_SSE4a (1u << 6)
#define bit_XOP (1u << 11)
#define bit_FMA4 (1u << 16)

#define __cpuid_count(leaf, subleaf, a, b, c, d)                                                   \
    do {                                                                                           \
        unsigned leaf_ = (leaf), subleaf_ = (subleaf);                                             \
        (a) = manyhands_cpuid(leaf_, subleaf_, 0), (b) = manyhands_cpuid(leaf_, subleaf_, 1);      \
        (c) = manyhands_cpuid(leaf_, subleaf_, 2), (d) = manyhands_cpuid(leaf_, subleaf_, 3);      \
    } while (0)
#define __cpuid(leaf, a, b, c, d) __cpuid_count(leaf, 0, a, b, c, d)

static __inline__ unsigned __get_cpuid_max(unsigned first_leaf, unsigned *vendor) {
    if (vendor) *vendor = manyhands_cpuid(first_leaf, 0, 1);
    return manyhands_cpuid(first_leaf, 0, 0);
}
static __inline__ int __get_cpuid_count(unsigned leaf, unsigned subleaf, unsigned *a, unsigned *b,
                                        unsigned *c, unsigned *d) {
    __cpuid_count(leaf, subleaf, *a, *b, *c, *d);
    return leaf <= __get_cpuid_max(leaf & 0x80000000, 0);
}
static __inline__ int __get_cpuid(unsigned leaf, unsigned *a, unsigned *b, unsigned *c,
                                  unsigned *d) {
    return __get_cpuid_count(leaf, 0, a, b, c, d);
}
/* The MSVC equivalent. */
static __inline__ void __cpuidex(void *into, int leaf, int subleaf) {
    unsigned *words = (unsigned *)into;
    __cpuid_count(leaf, subleaf, words[0], words[1], words[2], words[3]);
}
#endif
