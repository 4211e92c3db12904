#include <ISO_Fortran_binding.h>
#include <complex.h>
#include <stddef.h>

struct pair {
    signed char a;
    double b;
};
struct single {
    float a;
};

extern int __shared_MOD_counter;
extern struct { int head; } block_;

struct single product_of(struct pair);
void greet_(const char *, int *, const char *, size_t, int);
/* Like many callers of LAPACK, this leaves out the length and expects a result. */
int initial_(const char *);

struct pair combine(struct pair p, struct single s, float complex z, char letter, short small) {
    return (struct pair){letter + small / 2, product_of(p).a + s.a * crealf(z) / cimagf(z)};
}

long stride(CFI_cdesc_t *array) { return array->dim[0].sm; }
double complex conjugate_(double complex *z) { return conj(*z); }
int touch(void) { return block_.head = ++__shared_MOD_counter; }

void call_back_(const char *text, int length) {
    greet_(text, &length, "more", length, 3);
    initial_(text);
}
