// flags: -D_GNU_SOURCE -fno-builtin
/* long double functions beyond a double's range and precision, and their special cases. */
#include <complex.h>
#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#define COUNT(array) (sizeof(array) / sizeof *(array))
#define NAMED(function) {#function, function}

/* Seventeen digits are more than a double has. The rest of x87's are not always right. */
static void show(long double value) {
    int error = errno;
    printf(isnan(value) ? " nan" : " %.16Le", value);
    printf("%s", error == EDOM ? "(domain)" : error == ERANGE ? "(range)" : "");
    errno = 0;
}

static void real_functions(void) {
    static const struct {
        const char *name;
        long double (*call)(long double);
    } functions[] = {NAMED(expl),   NAMED(expm1l), NAMED(logl),    NAMED(log2l),  NAMED(log10l),
                     NAMED(log1pl), NAMED(sinhl),  NAMED(coshl),   NAMED(tanhl),  NAMED(asinhl),
                     NAMED(acoshl), NAMED(erfl),   NAMED(erfcl),   NAMED(lgammal), NAMED(tgammal)};
    static const long double arguments[] = {0,      0x1p-9000L, 0x1p-30,  0.3125,   1,  2, 2.75,
                                            7.25,   90.5,       1500.125, 0x1p9000L, INFINITY, NAN};
    for (size_t f = 0; f < COUNT(functions); f++) {
        for (size_t i = 0; i < COUNT(arguments); i++) {
            printf("%s(+-%Lg)", functions[f].name, arguments[i]);
            show(functions[f].call(arguments[i]));
            show(functions[f].call(-arguments[i]));
            putchar('\n');
        }
    }
}

static void powers(void) {
    static const long double values[] = {0,    -0.0,    1,     -1,       0.5,       -3, 2,
                                         2.25, -1000.5, 20001, INFINITY, -INFINITY, NAN};
    for (size_t x = 0; x < COUNT(values); x++) {
        for (size_t y = 0; y < COUNT(values); y++) show(powl(values[x], values[y]));
        putchar('\n');
    }
    for (int n = 1; n < 19; n++) {
        printf("%lld %lld %d %d %lld\n", (long long)powl(10, n), (long long)powl(n * n, 1.5),
               (int)log10l(powl(10, n)), (int)log2l(1 << n), llroundl(tgammal(n)));
    }
}

static void complex_functions(void) {
    long double complex (*const functions[])(long double complex) = {
        cexpl, csinhl, ccoshl, ctanhl, csqrtl, clogl, catanl};
    const long double complex arguments[] = {CMPLXL(0.5, -1.25), CMPLXL(-900, 3), CMPLXL(-4, 0)};
    for (size_t f = 0; f < COUNT(functions); f++) {
        for (size_t i = 0; i < COUNT(arguments); i++) {
            long double complex result = functions[f](arguments[i]);
            show(creall(result));
            show(cimagl(result));
        }
        putchar('\n');
    }
}

int main(void) {
    real_functions();
    powers();
    complex_functions();
    show(remainderl(10, 0x1.6666666666666666p-1L));
    long double scanned;
    sscanf("1.25e-3000", "%Lf", &scanned);
    printf("%Lg %.17Lf %Le\n", scanned, M_PIl, strtold("7e4000", NULL));
    return 0;
}
