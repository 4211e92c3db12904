/* Includes all supported x86 intrinsics: SSE to SSE4.1. */
#ifndef _IMMINTRIN_H_INCLUDED
#define _IMMINTRIN_H_INCLUDED
#include <smmintrin.h>
#endif
