/* An alias of <immintrin.h>. */
#include <immintrin.h>
