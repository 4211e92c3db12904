// flags: -D_GNU_SOURCE
// log: stub: _mm_setcsr: subnormal numbers are kept
// log: stub: _mm_rcp_ps
// log: stub: fetestexcept:
// log: stub: feenableexcept:
// log -m32: stub: lround, lrint:
// log: stub: setlocale:
// log: can only round to nearest
// fails
#include <fenv.h>
#include <locale.h>
#include <math.h>
#include <stdio.h>
#include <xmmintrin.h>

int main(void) {
    _MM_SET_FLUSH_ZERO_MODE(_MM_FLUSH_ZERO_ON);
    if (_MM_GET_FLUSH_ZERO_MODE() != _MM_FLUSH_ZERO_ON) return 0;
    volatile double large = 1e10;
    printf("%f %ld\n", _mm_cvtss_f32(_mm_rsqrt_ps(_mm_set1_ps(3))), lround(large));
    fetestexcept(FE_OVERFLOW);
    feenableexcept(FE_INVALID);
    setlocale(LC_NUMERIC, "de_DE.UTF-8");
    fesetround(FE_UPWARD);
    return 0;
}
