/* Multiplies two square matrices repeatedly: dgemm SIZE COUNT. Fails if the product is wrong. */
#include <cblas.h>
#include <stdlib.h>

int main(int count, char **arguments) {
    if (count != 3) return 2;
    int n = atoi(arguments[1]);
    double *a = calloc(2 * n * n, sizeof *a), *product = a + n * n, expected = 0;
    for (int i = 0; i < n * n; i++) a[i] = i % 7 - 2;
    for (int left = atoi(arguments[2]); left > 0; left--) {
        cblas_dgemm(CblasColMajor, CblasNoTrans, CblasNoTrans, n, n, n, 1, a, n, a, n, 0,
                    product, n);
    }
    for (int k = 0; k < n; k++) expected += a[k * n + n - 1] * a[k];
    return product[n - 1] != expected;
}
