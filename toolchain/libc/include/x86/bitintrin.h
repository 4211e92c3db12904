/* The scalar instructions: BMI, BMI2, LZCNT, ADX, rotations and the time stamp counter. */
#ifndef MANYHANDS_X86_BITINTRIN_H
#define MANYHANDS_X86_BITINTRIN_H
#include <cpu_model.h>
#include <popcntintrin.h>

/* Defines the intrinsics for `type`, which has `bits` bits. */
#define X86_BIT_OPERATIONS(type, bits, suffix)                                                     \
    X86 type _tzcnt_u##bits(type a) { return a ? __builtin_ctz##suffix(a) : bits; }                \
    X86 type _lzcnt_u##bits(type a) { return a ? __builtin_clz##suffix(a) : bits; }                \
    X86 type _andn_u##bits(type a, type b) { return ~a & b; }                                      \
    X86 type _blsi_u##bits(type a) { return a & -a; }                                              \
    X86 type _blsmsk_u##bits(type a) { return a ^ (a - 1); }                                       \
    X86 type _blsr_u##bits(type a) { return a & (a - 1); }                                         \
    X86 type _bzhi_u##bits(type a, type count) {                                                   \
        return (count & 255) < bits ? a & (((type)1 << (count & 255)) - 1) : a;                    \
    }                                                                                              \
    X86 type _bextr_u##bits(type a, unsigned start, unsigned count) {                              \
        return (start & 255) < bits ? _bzhi_u##bits(a >> (start & 255), count) : 0;                \
    }                                                                                              \
    X86 type _pdep_u##bits(type a, type mask) {                                                    \
        type result = 0;                                                                           \
        for (; mask != 0; mask &= mask - 1, a >>= 1) result |= mask & -mask & -(a & 1);            \
        return result;                                                                             \
    }                                                                                              \
    X86 type _pext_u##bits(type a, type mask) {                                                    \
        type result = 0, bit = 1;                                                                  \
        for (; mask != 0; mask &= mask - 1, bit <<= 1) result |= a & mask & -mask ? bit : 0;       \
        return result;                                                                             \
    }                                                                                              \
    X86 type _mulx_u##bits(type a, type b, type *high) {                                           \
        *high = (type)((__uint128_t)a * b >> bits);                                                \
        return a * b;                                                                              \
    }                                                                                              \
    X86 unsigned char _addcarry_u##bits(unsigned char carry, type a, type b, type *sum) {          \
        type carry_out;                                                                            \
        *sum = __builtin_addc##suffix(a, b, carry != 0, &carry_out);                               \
        return (unsigned char)carry_out;                                                           \
    }                                                                                              \
    X86 unsigned char _subborrow_u##bits(unsigned char borrow, type a, type b, type *difference) { \
        type borrow_out;                                                                           \
        *difference = __builtin_subc##suffix(a, b, borrow != 0, &borrow_out);                      \
        return (unsigned char)borrow_out;                                                          \
    }
X86_BIT_OPERATIONS(unsigned, 32, )
X86_BIT_OPERATIONS(unsigned long long, 64, ll)
X86 unsigned short _tzcnt_u16(unsigned short a) { return a ? __builtin_ctz(a) : 16; }

#define _addcarryx_u32 _addcarry_u32
#define _addcarryx_u64 _addcarry_u64
#define __andn_u32 _andn_u32
#define __andn_u64 _andn_u64
#define __blsi_u32 _blsi_u32
#define __blsi_u64 _blsi_u64
#define __blsmsk_u32 _blsmsk_u32
#define __blsmsk_u64 _blsmsk_u64
#define __blsr_u32 _blsr_u32
#define __blsr_u64 _blsr_u64
#define __tzcnt_u16 _tzcnt_u16
#define __tzcnt_u32 _tzcnt_u32
#define __tzcnt_u64 _tzcnt_u64
#define __lzcnt32 _lzcnt_u32
#define __lzcnt64 _lzcnt_u64
#define _mm_tzcnt_32 _tzcnt_u32
#define _mm_tzcnt_64 _tzcnt_u64
#define _popcnt32(a) __builtin_popcount(a)
#define _popcnt64(a) __builtin_popcountll(a)
#define _bit_scan_forward(a) __builtin_ctz(a)
#define _bit_scan_reverse(a) (31 - __builtin_clz(a))
#define _bswap(a) ((int)__builtin_bswap32(a))
#define _bswap64(a) ((long long)__builtin_bswap64(a))
#define _rotl(a, count) __builtin_rotateleft32(a, count)
#define _rotr(a, count) __builtin_rotateright32(a, count)

X86 unsigned long long __rdtsc(void) { return manyhands_rdtsc(); }
#define _rdtsc() __rdtsc()
#endif
