// only: -m64
/* Complex division has the last bits of GCC's, also at the ends of the range. */
#include <complex.h>
#include <stdio.h>
#include <stdlib.h>

int main(void) {
    for (int i = 0; i < 200; i++) {
        volatile double scale = i % 3 == 0 ? 1 : i % 3 == 1 ? 1e-308 : 1e308, parts[4];
        for (int k = 0; k < 4; k++) parts[k] = drand48();
        double complex a = CMPLX(parts[0], parts[1]), b = CMPLX(parts[2], parts[3]);
        double complex precise = a * scale / (b * scale);
        float complex rough = (float complex)a / (float complex)b;
        printf("%a %a %a %a\n", creal(precise), cimag(precise), crealf(rough), cimagf(rough));
    }
}
