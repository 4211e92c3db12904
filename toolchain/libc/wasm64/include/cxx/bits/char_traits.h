// Up to GCC 12, programs got the integer types from every header with strings or streams.
#include_next <bits/char_traits.h>
#if __cplusplus >= 201103L
#include <cstdint>
#endif
