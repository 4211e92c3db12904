/* The answers of CPUID: a processor with the instruction sets that are emulated quickly. They must
 * match `toolchain/src/options/gcc_options/instruction_sets.rs`. The compiler includes this where
 * it replaces inline assembly, so it must not include other headers. */
#ifndef MANYHANDS_X86_CPU_MODEL_H
#define MANYHANDS_X86_CPU_MODEL_H

/* Returns EAX, EBX, ECX or EDX, for an `index` of 0 to 3. */
static __inline__ unsigned manyhands_cpuid(unsigned leaf, unsigned subleaf, int index) {
    static const unsigned answers[][5] = {
        /* The highest leaf, and "GenuineIntel". */
        {0, 7, 0x756e6547, 0x6c65746e, 0x49656e69},
        /* SSE3, SSSE3, SSE4.1, SSE4.2, POPCNT, XSAVE, OSXSAVE, AVX; FPU, TSC, CMOV, SSE, SSE2. */
        {1, 0x306c3, 0x10800, 0x1c980201, 0x6008011},
        /* BMI, AVX2. */
        {7, 0, 0x28, 0, 0},
        {0x80000000, 0x80000001, 0, 0, 0},
        /* LZCNT; 64-bit mode. */
        {0x80000001, 0, 0, 0x20, 0x20000000},
    };
    unsigned row;
    for (row = 0; row < sizeof answers / sizeof *answers; row++) {
        if (answers[row][0] == leaf && (leaf != 7 || subleaf == 0)) return answers[row][1 + index];
    }
    return 0;
}

/* The operating system saves the registers of x87, SSE and AVX. */
#define MANYHANDS_XCR0 7ULL

/* A time stamp counter of 1 GHz, on the program's clock. */
__extension__ long long manyhands_rdtsc(void) __asm__("manyhands_clock_ns");
#endif
