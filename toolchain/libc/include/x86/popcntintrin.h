/* POPCNT: the number of set bits. */
#ifndef _POPCNTINTRIN_H_INCLUDED
#define _POPCNTINTRIN_H_INCLUDED
#include <mmintrin.h>

X86 int _mm_popcnt_u32(unsigned a) { return __builtin_popcount(a); }
X86 long long _mm_popcnt_u64(unsigned long long a) { return __builtin_popcountll(a); }
#endif
