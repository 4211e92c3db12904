/* The functions of `inverse_complex.c` for the type REAL. F(name) adds that type's suffix.
 *
 * The formulas for the sine and the cosine are from W. Kahan, "Branch Cuts for Complex Elementary
 * Functions" (1987). */
#define COMPLEX REAL _Complex
#define MAKE(real, imaginary) __builtin_complex((REAL)(real), (REAL)(imaginary))
#define SWAP(z) MAKE(F(cimag)(z), F(creal)(z))

/* Returns the arc sine, and sets the real part of the arc cosine. */
static COMPLEX F(arc_sine)(COMPLEX z, REAL *cosine) {
    REAL x = F(creal)(z), y = F(cimag)(z);
    if (F(fabs)(x) > LARGE || F(fabs)(y) > LARGE) {
        REAL logarithm = F(log)(F(hypot)(x / 2, y / 2)) + (REAL)(2 * M_LN2l);
        *cosine = F(atan2)(F(fabs)(y), x);
        return MAKE(F(atan2)(x, F(fabs)(y)), F(copysign)(logarithm, y));
    }
    COMPLEX below = F(csqrt)(MAKE(1 - x, -y)), above = F(csqrt)(MAKE(1 + x, y));
    REAL a = F(creal)(below), b = F(cimag)(below), c = F(creal)(above), d = F(cimag)(above);
    *cosine = 2 * F(atan2)(a, c);
    return MAKE(F(atan2)(x, a * c - b * d), F(asinh)(a * d - b * c));
}

OURS COMPLEX F(casin)(COMPLEX z) { return F(arc_sine)(z, &(REAL){0}); }

OURS COMPLEX F(cacos)(COMPLEX z) {
    REAL real, imaginary = F(cimag)(F(arc_sine)(z, &real));
    return MAKE(real, -imaginary);
}

OURS COMPLEX F(catan)(COMPLEX z) {
    REAL x = F(creal)(z), y = F(fabs)(F(cimag)(z)), real, imaginary;
    if (F(fabs)(x) > LARGE || y > LARGE) {
        REAL modulus = F(hypot)(x, y);
        real = isnan(x) ? x : F(copysign)((REAL)M_PI_2l, x);
        imaginary = isinf(modulus) ? 0 : y / modulus / modulus;
    } else {
        real = F(atan2)(2 * x, (1 - y) * (1 + y) - x * x) / 2;
        /* Near the pole, the square of x may underflow. */
        imaginary = y == 1 && F(fabs)(x) < 1 / LARGE
                        ? ((REAL)M_LN2l - F(log)(F(fabs)(x))) / 2
                        : F(log1p)(4 * y / (x * x + (1 - y) * (1 - y))) / 4;
    }
    return MAKE(real, F(copysign)(imaginary, F(cimag)(z)));
}

OURS COMPLEX F(casinh)(COMPLEX z) { return z = F(casin)(SWAP(z)), SWAP(z); }
OURS COMPLEX F(catanh)(COMPLEX z) { return z = F(catan)(SWAP(z)), SWAP(z); }

OURS COMPLEX F(cacosh)(COMPLEX z) {
    COMPLEX angle = F(cacos)(z);
    return MAKE(F(fabs)(F(cimag)(angle)), F(copysign)(F(creal)(angle), F(cimag)(z)));
}

OURS COMPLEX F(clog)(COMPLEX z) {
    REAL x = F(creal)(z), y = F(cimag)(z), modulus = F(hypot)(x, y), angle = F(atan2)(y, x);
    if (isinf(modulus)) return MAKE(F(log)(F(hypot)(x / 2, y / 2)) + (REAL)M_LN2l, angle);
    if (!(F(fabs)(modulus - 1) < (REAL)0.25)) return MAKE(F(log)(modulus), angle);
    /* Near the unit circle, the rounding errors of the squares matter. */
    REAL xx = x * x, yy = y * y, errors = F(fma)(x, x, -xx) + F(fma)(y, y, -yy);
    return MAKE(F(log1p)(F(fmax)(xx, yy) - 1 + F(fmin)(xx, yy) + errors) / 2, angle);
}

#undef REAL
#undef F
