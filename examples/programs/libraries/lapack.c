/* Solves a linear system through each of the three interfaces: Fortran's, CBLAS and LAPACKE.
 * The matrix is larger than the kernels' blocks, unlike those of LAPACK's own tests. */
#include <cblas.h>
#include <lapacke.h>
#include <stdio.h>

enum { N = 601 };

/* As usual in C, the declaration leaves out the string's length. */
int dgemv_(char *, int *, int *, double *, double *, int *, double *, int *, double *, double *,
           int *);

int main(void) {
    static double a[N * N], square[N * N], x[N], b[N];
    int n = N, step = 1, pivots[N];
    double one = 1, zero = 0;
    for (int i = 0; i < N * N; i++) a[i] = i % 97 * i % 11 + 9000 * (i % (N + 1) == 0);
    for (int i = 0; i < N; i++) x[i] = i + 1;
    cblas_dgemm(CblasColMajor, CblasTrans, CblasNoTrans, N, N, N, 1, a, N, a, N, 0, square, N);
    dgemv_("N", &n, &n, &one, square, &n, x, &step, &zero, b, &step);
    printf("%.0f\n", cblas_dasum(N, b, 1));
    int status = LAPACKE_dgesv(LAPACK_COL_MAJOR, N, 1, square, N, pivots, b, N);
    for (int i = 0; i < N; i++) printf("%.6f\n", b[i]);
    status |= LAPACKE_dsyevd(LAPACK_COL_MAJOR, 'V', 'U', N, a, N, x);
    printf("%.6f %.6f\n", x[N - 1], cblas_dasum(N, &a[N * (N - 1)], 1));
    return status;
}
