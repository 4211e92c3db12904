#include <stdio.h>

#include <mpfr.h>

int main(void) {
    mpfr_t x;
    mpfr_init2(x, 2000);
    mpfr_const_pi(x, MPFR_RNDN);
    mpfr_gamma(x, x, MPFR_RNDU);
    mpfr_zeta(x, x, MPFR_RNDD);
    mpfr_printf("%.500Rf %a %ld\n", x, mpfr_get_d(x, MPFR_RNDZ), mpfr_get_si(x, MPFR_RNDN));
    mpfr_set_ld(x, 0.375L, MPFR_RNDN);
    printf("%Lg\n", mpfr_get_ld(x, MPFR_RNDN));
}
