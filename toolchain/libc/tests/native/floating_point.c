// flags: -D_GNU_SOURCE -fmath-errno
/* The uses of the floating-point environment that work here, and special cases of <math.h>. */
#ifdef __x86_64__
#pragma GCC target("popcnt")
#endif
#include <errno.h>
#include <fenv.h>
#include <fpu_control.h>
#include <math.h>
#include <nmmintrin.h>
#include <stdio.h>

#define SHOW_ERRNO(call)                                                                           \
    (errno = 0, result = call, printf("%s: %d %d\n", #call, errno == EDOM, errno == ERANGE))

int main(void) {
    fpu_control_t word;
    _FPU_GETCW(word);
    word = (word & ~_FPU_EXTENDED) | _FPU_DOUBLE;
    _FPU_SETCW(word);
    _FPU_GETCW(word);
    _MM_SET_ROUNDING_MODE(_MM_ROUND_NEAREST);
    _MM_SET_FLUSH_ZERO_MODE(_MM_FLUSH_ZERO_OFF);
    printf("%x %x %d %d\n", word, _MM_GET_EXCEPTION_MASK(), fesetround(FE_TONEAREST), fegetround());

    fenv_t saved;
    feraiseexcept(FE_INVALID);
    feholdexcept(&saved);
    feraiseexcept(FE_DIVBYZERO);
    feupdateenv(&saved);
    printf("%d %d\n", fetestexcept(FE_INVALID | FE_DIVBYZERO), fegetexcept());

    volatile double nan = NAN, low = -INFINITY, half = 2.5;
    printf("%g %g %g %g\n", fmin(nan, 1), fmax(1, nan), fmin(low, nan), fmaxf(nan, 2));
    printf("%d %d %d %d\n", isinf(low), isinff(low) != 0, isnanf(nan) != 0, finitel(low));
    printf("%ld %ld %ld %.10f\n", lround(half), lrint(half), lroundf(-half), gamma(half));
    printf("%d\n", _mm_popcnt_u32(0xf0f1));

    volatile double result;
    SHOW_ERRNO(exp(half));
    SHOW_ERRNO(exp(half * 1000));
    SHOW_ERRNO(expf(half * -1000));
    SHOW_ERRNO(log(-half));
    SHOW_ERRNO(log(half - 2.5));
    SHOW_ERRNO(pow(-half, half));
    return 0;
}
