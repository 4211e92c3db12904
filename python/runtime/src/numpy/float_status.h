// The functions that patches/numpy/01-status-flags.patch calls. Types are NumPy's type numbers.
#pragma once

#include <numpy/ndarraytypes.h>
#include <numpy/dtype_api.h>

typedef void UfuncLoop(char **data, const npy_intp *counts, const npy_intp *strides, void *extra);

// Describes a call of a ufunc for `status_run_loop`. `errors` is the mask of `np.errstate`.
int status_operation(PyArrayMethod_Context *context, int errors);

// These functions raise the flags that a processor would.
void status_run_loop(int operation, PyArrayMethod_Context *context, UfuncLoop *loop, char **data,
                     const npy_intp *counts, const npy_intp *strides, void *extra);
void status_after_scalar(const char *ufunc, int type, void *left, void *right, void *result);
void status_after_dot(PyArrayObject *left, PyArrayObject *right, PyArrayObject *result);
void status_before_cast(int from, int to, char *data, npy_intp count, npy_intp stride);
