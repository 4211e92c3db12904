/* The operands and checksums of the program that intrinsics.py writes. */
#include <math.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <x86intrin.h>

#define HELPER static __attribute__((noinline))
#define PICK(array) array[next() % (sizeof array / sizeof *array)]
#define KEEP(type, call, kind) { type result = call; absorb(&result, sizeof result, kind); }

enum kind { INTEGERS, FLOATS, DOUBLES };
enum { ROUNDS = 400, BYTES = 32 };

static uint64_t state, sum;
static _Alignas(BYTES) unsigned char value[BYTES], buffer[8 * BYTES];

/* A macro must evaluate each of its arguments once. */
static int count_evaluation(void) { return sum++, 1; }

HELPER uint64_t next(void) {
    state = state * 6364136223846793005u + 1442695040888963407u;
    return state ^ state >> 29;
}

/* Edge cases, halves, values whose sums and products nearly cancel, and any magnitude. */
static double real(int exponent_max) {
    static const double edges[] = {0, -0.0, 1, -1, 0.5, INFINITY, -INFINITY, NAN, 0x1p31, -0x1p31,
                                   0x1p31 - 0.5, -0x1p31 - 0.5, 0x1p63, -0x1p63, 65520, 0x1p-25};
    double fraction = (int64_t)next() * 0x1p-63;
    switch (next() % 6) {
    case 0: return PICK(edges);
    case 1: return (int)(fraction * 20) / 2.0;
    case 2: return (next() & 8 ? 1 : -1) + ldexp((int)(fraction * 4), -(int)(next() % 54));
    case 3: return ldexp(fraction, (int)(next() % (2 * exponent_max)) - exponent_max);
    default: return ldexp(fraction, (int)(next() % 40) - 6);
    }
}

HELPER void *fill(unsigned char *to, size_t size, enum kind kind) {
    static const uint64_t edges[] = {0, -1, 1ull << 63, 0x8000800080008000, 0x7fff7fff7fff7fff,
                                     0x8080808080808080, 0x7f7f7f7f7f7f7f7f, 0x80000000ffffffff};
    static const uint64_t masks[] = {-1, -1, 0x0303030303030303, 0x3f0000003f, 0x7f, 0xffff};
    uint64_t mask = PICK(masks);
    for (size_t at = 0; at < size; at += 8) {
        uint64_t word = next() % 5 == 0 ? PICK(edges) : next() & mask;
        float floats[2];
        for (int half = 0; half < 2; half++) floats[half] = real(150);
        double number = real(1080);
        memcpy(to + at, kind == FLOATS ? floats : kind == DOUBLES ? (void *)&number : &word, 8);
    }
    return to;
}

HELPER void *operand(enum kind kind) { return fill(value, BYTES, kind); }

/* Compilers disagree on the result of `_mm_comieq_ss` and the like for NaNs. */
HELPER void *ordered(enum kind kind) {
    do operand(kind);
    while (kind == FLOATS ? isnan(*(float *)value) : isnan(*(double *)value));
    return value;
}

/* The middle of the buffer, so that indices may be negative. */
HELPER void *memory(enum kind kind) {
    return (char *)fill(buffer, sizeof buffer, kind) + sizeof buffer / 2;
}

HELPER void *indices(size_t width) {
    for (size_t at = 0; at < BYTES; at += width) {
        int64_t index = (int64_t)(next() % 16) - 8;
        memcpy(value + at, &index, width);
    }
    return value;
}

/* The NaN that x86 generates is negative, and the sandbox's is not. */
HELPER void absorb(const void *bytes, size_t size, enum kind kind) {
    size_t width = kind == DOUBLES ? 8 : kind == FLOATS ? 4 : 1;
    uint64_t sign = 1ull << (8 * width - 1), nan = kind == DOUBLES ? 0x7ff8ull << 48 : 0x7fc00000;
    for (size_t at = 0; at < size; at += width) {
        uint64_t lane = 0;
        memcpy(&lane, (const char *)bytes + at, width);
        if (kind != INTEGERS && lane == (sign | nan)) lane = nan;
        sum = (sum ^ lane) * 0x100000001b3 + (sum >> 40);
    }
}

HELPER void run(const char *name, void (*test)(void)) {
    state = sum = 1;
    memset(buffer, 0, sizeof buffer);
    for (int round = 0; round < ROUNDS; round++) {
        test();
        absorb(buffer + sizeof buffer / 2, BYTES, INTEGERS);
    }
    printf("%s %016llx\n", name, (unsigned long long)sum);
}
