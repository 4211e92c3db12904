// Products, sums and differences of 128-bit integers, which the compiler expands inline.
#include <csetjmp>
#include <cstdint>
#include <cstdio>

using uint128 = unsigned __int128;

static volatile uint64_t edges[] = {0,          1,          0xffffffff,         1ULL << 32,
                                    ~0ULL >> 1, 1ULL << 63, 0xfedcba9876543211, ~0ULL};

static void print(uint128 value) {
    std::printf("%llx:%llx\n", (unsigned long long)(value >> 64), (unsigned long long)value);
}

struct Cleanup {
    uint128 value;
    ~Cleanup() { print(value * edges[6] + edges[7]); }
};

static void in_handlers() {
    try {
        Cleanup cleanup{edges[7]};
        throw uint64_t{edges[6]};
    } catch (uint64_t value) {
        print(uint128(value) * value - value);
    }
}

__attribute__((noinline)) static void beside_setjmp() {
    static std::jmp_buf buffer;
    if (setjmp(buffer) == 0) std::longjmp(buffer, 1);
    print(uint128(edges[6]) * edges[7]);
}

int main() {
    uint128 state = 1;
    for (uint64_t a : edges) {
        for (uint64_t b : edges) {
            uint128 product = uint128(a) * b, pair = uint128(a) << 64 | b;
            print(product), print(uint128(a) * a), print(__int128(int64_t(a)) * int64_t(b));
            print(uint64_t(product) ^ uint64_t(product >> 64));
            print(uint128(a ^ 5) * b >> 64), print(uint64_t(uint128(a ^ 9) * b));
            print(pair + product), print(pair - product), print(-pair), print(pair * -3);
            print(state = state * pair + a + b);
            uint64_t low;
            print(__builtin_mul_overflow(a, b, &low));
        }
    }
    in_handlers();
    beside_setjmp();
}
