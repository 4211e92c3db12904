/* Emulates CPUID. It reports SSE up to SSE4.1, and nothing newer. */
#ifndef MANYHANDS_CPUID_H
#define MANYHANDS_CPUID_H

#define bit_SSE3 0x1
#define bit_SSSE3 0x200
#define bit_SSE4_1 0x80000
#define bit_SSE 0x2000000
#define bit_SSE2 0x4000000

/* The highest supported leaf. */
#define __get_cpuid_max(extended, signature) ((extended) ? 0 : 1)
#define __cpuid(leaf, a, b, c, d)                                                                  \
    ((a) = (leaf) == 0, (b) = 0,                                                                   \
     (c) = (leaf) == 1 ? bit_SSE3 | bit_SSSE3 | bit_SSE4_1 : 0,                                    \
     (d) = (leaf) == 1 ? bit_SSE | bit_SSE2 : 0)
#define __cpuid_count(leaf, subleaf, a, b, c, d) ((void)(subleaf), __cpuid(leaf, a, b, c, d))

static inline int __get_cpuid(unsigned leaf, unsigned *a, unsigned *b, unsigned *c, unsigned *d) {
    __cpuid(leaf, *a, *b, *c, *d);
    return leaf <= 1;
}
static inline int __get_cpuid_count(unsigned leaf, unsigned subleaf, unsigned *a, unsigned *b,
                                    unsigned *c, unsigned *d) {
    (void)subleaf;
    return __get_cpuid(leaf, a, b, c, d);
}
/* The MSVC equivalent. */
static inline void __cpuidex(void *into, int leaf, int subleaf) {
    unsigned *regs = (unsigned *)into;
    (void)subleaf;
    __cpuid(leaf, regs[0], regs[1], regs[2], regs[3]);
}
#endif
