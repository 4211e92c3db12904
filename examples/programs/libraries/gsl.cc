// Every random generator, special functions, quadrature, and linear algebra through CBLAS.
#include <cmath>
#include <cstdio>
#include <gsl/gsl_blas.h>
#include <gsl/gsl_cdf.h>
#include <gsl/gsl_eigen.h>
#include <gsl/gsl_integration.h>
#include <gsl/gsl_randist.h>
#include <gsl/gsl_sf.h>
#include <initializer_list>

int main() {
    for (const gsl_rng_type **type = gsl_rng_types_setup(); *type; type++) {
        for (unsigned long seed :
             {0ul, 42ul, 1700000000ul, 2147483648ul, 4000000000ul, 4294967295ul}) {
            gsl_rng *random = gsl_rng_alloc(*type);
            gsl_rng_set(random, seed);
            for (int i = 0; i < 2000; i++) gsl_rng_get(random);
            printf("%s %lu %a\n", (*type)->name, seed, gsl_rng_uniform(random));
        }
    }
    gsl_rng *random = gsl_rng_alloc(gsl_rng_mt19937);
    gsl_matrix *a = gsl_matrix_alloc(20, 20), *square = gsl_matrix_alloc(20, 20);
    for (int i = 0; i < 400; i++) a->data[i] = gsl_ran_gaussian(random, 1);
    gsl_blas_dgemm(CblasTrans, CblasNoTrans, 1, a, a, 0, square);
    gsl_vector *values = gsl_vector_alloc(20);
    gsl_eigen_symm(square, values, gsl_eigen_symm_alloc(20));
    printf("%.12g %u\n", gsl_vector_max(values), gsl_ran_poisson(random, 50));
    printf("%.13g %.13g %.13g\n", gsl_sf_bessel_J0(5), gsl_sf_zeta(3), gsl_cdf_chisq_P(3, 4));
    gsl_function f = {[](double x, void *) { return log(x) / sqrt(x); }, nullptr};
    double area, error;
    gsl_integration_qags(&f, 0, 1, 0, 1e-7, 99, gsl_integration_workspace_alloc(99), &area, &error);
    printf("%.12g\n", area);
}
