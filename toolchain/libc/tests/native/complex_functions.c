/* Complex functions on branch cuts, near the unit circle, and with large and small arguments. */
#include <complex.h>
#include <math.h>
#include <stdio.h>

static volatile double parts[] = {0,   -0.0, 1e-30, -3e-7, 0.6,  -0.8,  1,       -1,
                                  1.5, -2,   3000,  1e8,   -1e9, 3e38, INFINITY};
enum { COUNT = sizeof parts / sizeof *parts };

/* Prints a result, and whether the other precisions agree with it. */
static void show(const char *name, double complex z, float complex narrow,
                 long double complex wide) {
    int is_close = 1;
    for (int i = 0; i < 2; i++) {
        double value = i ? cimag(z) : creal(z), other = i ? cimagl(wide) : creall(wide);
        is_close &= value == other || fabs(value - other) <= 2e-15 * fabs(other);
    }
    is_close &= narrow == z || cabs(narrow - z) <= 1e-6 * cabs(z) + 1e-7 || isinf(cabs(z));
    printf("%s %.11g %.11g %d\n", name, creal(z), cimag(z), is_close);
}
#define SHOW(name) show(#name, name(z), name##f(z), name##l(z))

int main(void) {
    for (int i = 0; i < COUNT * COUNT; i++) {
        double complex z = __builtin_complex(parts[i / COUNT], parts[i % COUNT]);
        printf("at %g %g\n", creal(z), cimag(z));
        SHOW(casin), SHOW(cacos), SHOW(catan), SHOW(casinh), SHOW(cacosh), SHOW(catanh);
        SHOW(clog), SHOW(csqrt);
        if (cabs(z) > 10) continue;
        SHOW(cexp), SHOW(csin), SHOW(ccos), SHOW(ctan), SHOW(csinh), SHOW(ccosh), SHOW(ctanh);
    }
}
