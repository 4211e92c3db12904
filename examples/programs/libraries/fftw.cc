// Transforms in both precisions. A native FFTW picks other SIMD kernels, so last digits differ.
#include <cstdio>
#include <fftw3.h>
#include <initializer_list>

int main() {
    for (int size : {64, 1000, 1009}) {
        double *in = fftw_alloc_real(size);
        float *in_float = fftwf_alloc_real(size);
        fftw_complex *out = fftw_alloc_complex(size);
        fftwf_complex *out_float = fftwf_alloc_complex(size);
        fftw_plan plan = fftw_plan_dft_r2c_1d(size, in, out, FFTW_MEASURE);
        fftwf_plan plan_float = fftwf_plan_dft_r2c_1d(size, in_float, out_float, FFTW_ESTIMATE);
        for (int i = 0; i < size; i++) in_float[i] = in[i] = i * i % 17 + i / 8.0;
        fftw_execute(plan);
        fftwf_execute(plan_float);
        printf("%.10g %.10g %.4g\n", out[7][0], out[7][1], out_float[7][1]);
    }
}
