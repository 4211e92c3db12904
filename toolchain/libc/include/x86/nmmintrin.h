/* SSE4.2, whose intrinsics GCC declares with those of SSE4.1. */
#include <smmintrin.h>
