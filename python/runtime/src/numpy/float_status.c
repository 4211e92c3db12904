// Infers the IEEE 754 exceptions of NumPy's operations from their operands and results.
//
// WebAssembly has no status flags. Results are scanned in blocks that are still in the cache, and
// the operands are examined only if a result is not finite.

#define NO_IMPORT
#define NPY_TARGET_VERSION NPY_2_2_API_VERSION
#include <Python.h>
#include <fenv.h>
#include <float.h>
#include <numpy/ndarrayobject.h>
#include <numpy/ufuncobject.h>
#include <stdbool.h>

#include "float_status.h"

// Properties of a number. Those of several numbers are combined with |.
enum { IS_NAN = 1, IS_INFINITE = 2, IS_ZERO = 4, IS_TINY = 8 };

// Properties of an operation.
enum {
    CHECKED = 1,
    UNDERFLOWS = 2,
    POLE_AT_ZERO = 4,
    NEVER_OVERFLOWS = 8,
    MATRIX_PRODUCT = 16,
};

// The bits of `np.errstate`'s mask that hold the mode for underflow.
enum { UNDERFLOW_MODE = 0700 };

enum { BLOCK_BYTES = 8192, OPERANDS_MAX = 4 };

// The ufuncs that can raise a flag, the most frequent ones first.
static struct {
    const char *name;
    int properties;
    PyObject *ufunc;
} operations[] = {
    {"add"}, {"multiply", UNDERFLOWS}, {"subtract"}, {"divide", UNDERFLOWS | POLE_AT_ZERO},
    {"sqrt"}, {"square", UNDERFLOWS}, {"power", UNDERFLOWS | POLE_AT_ZERO}, {"exp", UNDERFLOWS},
    {"log", NEVER_OVERFLOWS}, {"sin"}, {"cos"}, {"matmul", MATRIX_PRODUCT}, {"tan"}, {"arccos"},
    {"arccosh"}, {"arcsin"}, {"arctanh", NEVER_OVERFLOWS}, {"cosh"}, {"degrees"},
    {"divmod", POLE_AT_ZERO}, {"exp2", UNDERFLOWS}, {"expm1"},
    {"float_power", UNDERFLOWS | POLE_AT_ZERO}, {"floor_divide", POLE_AT_ZERO}, {"fmod"}, {"hypot"},
    {"ldexp", UNDERFLOWS}, {"log10", NEVER_OVERFLOWS}, {"log1p", NEVER_OVERFLOWS},
    {"log2", NEVER_OVERFLOWS}, {"nextafter"}, {"rad2deg"},
    {"reciprocal", UNDERFLOWS | POLE_AT_ZERO}, {"remainder"}, {"sinh"},
};

// Equally spaced numbers of one type.
typedef struct {
    int type;
    char *data;
    npy_intp stride;
} Series;

#define LOAD(type, address) ({ type value_; memcpy(&value_, address, sizeof value_); value_; })

#define CLASSIFY(value, smallest_normal) ({ \
    __auto_type size = __builtin_elementwise_abs(value); \
    size >= smallest_normal ? (isinf(size) ? IS_INFINITE : 0) \
        : size != size ? IS_NAN : size == 0 ? IS_ZERO | IS_TINY : IS_TINY; })

static int classify_real(int type, const char *item) {
    switch (type) {
    case NPY_DOUBLE: return CLASSIFY(LOAD(double, item), DBL_MIN);
    case NPY_FLOAT: return CLASSIFY(LOAD(float, item), FLT_MIN);
    // Only zero counts as tiny here, because NumPy detects the rounding to a subnormal half itself.
    case NPY_HALF: return CLASSIFY((float)LOAD(__fp16, item), FLT_MIN);
    case NPY_LONGDOUBLE: return CLASSIFY(LOAD(long double, item), LDBL_MIN);
    default: return 0;
    }
}

// The type of a complex number's parts. Other types are their own.
static int real_type(int type) {
    return PyTypeNum_ISCOMPLEX(type) ? type - NPY_CFLOAT + NPY_FLOAT : type;
}

static int imaginary_offset(int type) {
    return sizeof(float) << (type - NPY_CFLOAT);
}

static int classify(int type, const char *item) {
    int real = classify_real(real_type(type), item);
    if (!PyTypeNum_ISCOMPLEX(type)) return real;
    int imaginary = classify_real(real_type(type), item + imaginary_offset(type));
    return (real & imaginary) | ((real | imaginary) & (IS_NAN | IS_INFINITE));
}

static int classify_all(Series series, npy_intp first, npy_intp count) {
    int properties = 0;
    for (npy_intp index = first; index < first + count; index++) {
        properties |= classify(series.type, series.data + index * series.stride);
    }
    return properties;
}

// Adding one to the largest exponent carries into the sign bit.
#define ARE_FINITE(Bits, fraction_bits, data, count) ({ \
    Bits carries = 0, one = (Bits)1 << fraction_bits, magnitude = (Bits)-1 >> 1; \
    _Pragma("clang loop interleave_count(4)") \
    for (npy_intp index = 0; index < (count); index++) { \
        carries |= (((const Bits *)data)[index] & magnitude) + one; \
    } \
    carries <= magnitude; })

static bool are_finite(Series series, npy_intp count) {
    int parts = PyTypeNum_ISCOMPLEX(series.type) ? 2 : 1, type = real_type(series.type);
    if (type == NPY_DOUBLE && series.stride == parts * 8) {
        return ARE_FINITE(uint64_t, 52, series.data, parts * count);
    }
    if (type == NPY_FLOAT && series.stride == parts * 4) {
        return ARE_FINITE(uint32_t, 23, series.data, parts * count);
    }
    return !(classify_all(series, 0, count) & (IS_NAN | IS_INFINITE));
}

static void raise_flags(int operation, int operands, int result) {
    if (operands & IS_NAN) return;
    if (result & IS_NAN) feraiseexcept(FE_INVALID);
    if (operands & IS_INFINITE) return;
    if (result & IS_INFINITE) {
        bool is_pole = operation & (operands & IS_ZERO ? POLE_AT_ZERO | NEVER_OVERFLOWS
                                                       : NEVER_OVERFLOWS);
        feraiseexcept(is_pole ? FE_DIVBYZERO : FE_OVERFLOW);
    }
    if (result & IS_TINY && operation & UNDERFLOWS && !(operands & IS_ZERO)) {
        feraiseexcept(FE_UNDERFLOW);
    }
}

static bool is_inexact(int type) {
    return PyTypeNum_ISFLOAT(type) || PyTypeNum_ISCOMPLEX(type);
}

int status_operation(PyArrayMethod_Context *context, int errors) {
    if (errors == 0 || !is_inexact(context->descriptors[0]->type_num)) return 0;
    for (size_t index = 0; index < Py_ARRAY_LENGTH(operations); index++) {
        __auto_type operation = &operations[index];
        if (operation->ufunc == NULL) {
            PyObject *module = PyImport_AddModule("numpy._core._multiarray_umath");
            operation->ufunc = PyDict_GetItemString(PyModule_GetDict(module), operation->name);
        }
        if (operation->ufunc == context->caller) {
            return CHECKED | (operation->properties & ~(errors & UNDERFLOW_MODE ? 0 : UNDERFLOWS));
        }
    }
    return 0;
}

// `counts` are those of the products, and of the rows, the terms and the columns of each.
static void check_matmul(int type, char **data, const npy_intp *counts, const npy_intp *strides) {
    for (npy_intp product = 0; product < counts[0]; product++) {
        char *left = data[0] + product * strides[0], *right = data[1] + product * strides[1];
        int of_right = -1;
        for (npy_intp row = 0; row < counts[1]; row++) {
            Series results = {type, data[2] + product * strides[2] + row * strides[7], strides[8]};
            if (are_finite(results, counts[3])) continue;
            if (of_right < 0) {
                of_right = 0;
                for (npy_intp term = 0; term < counts[2]; term++) {
                    Series terms = {type, right + term * strides[5], strides[6]};
                    of_right |= classify_all(terms, 0, counts[3]);
                }
            }
            Series terms = {type, left + row * strides[3], strides[4]};
            int operands = of_right | classify_all(terms, 0, counts[2]);
            raise_flags(0, operands, classify_all(results, 0, counts[3]));
        }
    }
}

// Whether writing `output` destroys `input`. An accumulation's output runs ahead of its input.
static bool overwrites(Series output, Series input, npy_intp count) {
    npy_intp ahead = output.stride < 0 ? output.data - input.data : input.data - output.data;
    return ahead == 0 || (ahead > 0 && ahead < count * labs(output.stride));
}

static Series copy_series(Series series, npy_intp count, npy_intp item_bytes, char *buffer) {
    if (series.stride == item_bytes) {
        memcpy(buffer, series.data, count * item_bytes);
    } else {
        for (npy_intp index = 0; index < count; index++) {
            memcpy(buffer + index * item_bytes, series.data + index * series.stride, item_bytes);
        }
    }
    return (Series){series.type, buffer, item_bytes};
}

static void check_block(int operation, const Series *inputs, int input_count, Series output,
                        npy_intp count) {
    if (!(operation & UNDERFLOWS) && are_finite(output, count)) return;
    for (npy_intp index = 0; index < count; index++) {
        int result = classify_all(output, index, 1), operands = 0;
        if (result == 0) continue;
        for (int input = 0; input < input_count; input++) {
            operands |= classify_all(inputs[input], index, 1);
        }
        raise_flags(operation, operands, result);
    }
}

static void run_in_blocks(int operation, PyArrayMethod_Context *context, UfuncLoop *loop,
                          char **data, npy_intp total, const npy_intp *strides, void *extra) {
    static char copies[2][BLOCK_BYTES];
    PyUFuncObject *ufunc = (PyUFuncObject *)context->caller;
    PyArray_Descr *const *types = context->descriptors;
    int inputs = ufunc->nin;
    npy_intp block = BLOCK_BYTES / Py_MAX(types[0]->elsize, types[inputs - 1]->elsize);
    for (npy_intp first = 0; first < total; first += block) {
        npy_intp count = Py_MIN(block, total - first);
        Series series[OPERANDS_MAX];
        char *starts[OPERANDS_MAX];
        for (int index = ufunc->nargs - 1; index >= 0; index--) {
            starts[index] = data[index] + first * strides[index];
            Series it = {types[index]->type_num, starts[index], strides[index]};
            if (index < inputs && overwrites(series[inputs], it, count)) {
                it = copy_series(it, count, types[index]->elsize, copies[index]);
            }
            series[index] = it;
        }
        loop(starts, &count, strides, extra);
        for (int output = inputs; output < ufunc->nargs; output++) {
            check_block(operation, series, inputs, series[output], count);
        }
    }
}

void status_run_loop(int operation, PyArrayMethod_Context *context, UfuncLoop *loop, char **data,
                     const npy_intp *counts, const npy_intp *strides, void *extra) {
    if (operation == 0) return loop(data, counts, strides, extra);
    PyUFuncObject *ufunc = (PyUFuncObject *)context->caller;
    int type = context->descriptors[0]->type_num;
    if (operation & MATRIX_PRODUCT) {
        // The loop advances the pointers that it gets.
        loop((char *[]){data[0], data[1], data[2]}, counts, strides, extra);
        check_matmul(type, data, counts, strides);
    } else if (ufunc->nin == 2 && data[2] == data[0] && strides[2] == 0 && data[1] != data[0]) {
        // A reduction stays in one piece, because pairwise summation would round differently.
        Series terms = {context->descriptors[1]->type_num, data[1], strides[1]};
        int initial = classify(type, data[0]);
        loop(data, counts, strides, extra);
        int result = classify(type, data[2]);
        if (result & (IS_NAN | IS_INFINITE) || (result && operation & UNDERFLOWS)) {
            raise_flags(operation, initial | classify_all(terms, 0, counts[0]), result);
        }
    } else {
        run_in_blocks(operation, context, loop, data, counts[0], strides, extra);
    }
}

void status_after_scalar(const char *ufunc, int type, void *left, void *right, void *result) {
    int properties = classify(type, result);
    for (size_t index = 0; properties != 0 && index < Py_ARRAY_LENGTH(operations); index++) {
        if (strcmp(operations[index].name, ufunc) == 0) {
            int operands = classify(type, left) | classify(type, right);
            return raise_flags(operations[index].properties, operands, properties);
        }
    }
}

static int classify_array(PyArrayObject *array, int axis, char *data) {
    if (axis == PyArray_NDIM(array)) return classify(PyArray_TYPE(array), data);
    int properties = 0;
    for (npy_intp index = 0; index < PyArray_DIM(array, axis); index++) {
        properties |= classify_array(array, axis + 1, data + index * PyArray_STRIDE(array, axis));
    }
    return properties;
}

void status_after_dot(PyArrayObject *left, PyArrayObject *right, PyArrayObject *result) {
    Series results = {PyArray_TYPE(result), PyArray_BYTES(result), PyArray_ITEMSIZE(result)};
    npy_intp count = 1;
    for (int axis = 0; axis < PyArray_NDIM(result); axis++) count *= PyArray_DIM(result, axis);
    if (!is_inexact(results.type) || are_finite(results, count)) return;
    int operands = classify_array(left, 0, PyArray_BYTES(left));
    operands |= classify_array(right, 0, PyArray_BYTES(right));
    raise_flags(0, operands, classify_all(results, 0, count));
}

static double load_real(int type, const char *item) {
    switch (type) {
    case NPY_DOUBLE: return LOAD(double, item);
    case NPY_FLOAT: return LOAD(float, item);
    case NPY_HALF: return LOAD(__fp16, item);
    default: return LOAD(long double, item);
    }
}

// x86-64 converts to the smaller integers by way of 32 bits.
static void check_conversion(Series series, npy_intp count, int to) {
    double lowest = to <= NPY_INT ? -0x1p31 : -0x1p63;
    double end = to == NPY_ULONG || to == NPY_ULONGLONG ? 0x1p64 : -lowest;
    for (npy_intp index = 0; index < count; index++) {
        double value = load_real(series.type, series.data + index * series.stride);
        if (!(value < end && (value >= lowest || value > lowest - 1))) {
            return (void)feraiseexcept(FE_INVALID);
        }
    }
}

static void check_narrowing(Series series, npy_intp count, int to) {
    for (npy_intp index = 0; index < count; index++) {
        const char *item = series.data + index * series.stride;
        double value = load_real(series.type, item);
        int result = to == NPY_FLOAT ? CLASSIFY((float)value, FLT_MIN) : CLASSIFY(value, DBL_MIN);
        if (result != 0) raise_flags(UNDERFLOWS, classify_real(series.type, item), result);
    }
}

void status_before_cast(int from, int to, char *data, npy_intp count, npy_intp stride) {
    if (!is_inexact(from) || to == NPY_BOOL) return;
    Series series = {real_type(from), data, stride};
    if (PyTypeNum_ISINTEGER(to)) return check_conversion(series, count, to);
    // NumPy raises the flags of half precision itself.
    if (from == NPY_HALF || real_type(to) >= series.type) return;
    check_narrowing(series, count, real_type(to));
    if (PyTypeNum_ISCOMPLEX(from) && PyTypeNum_ISCOMPLEX(to)) {
        series.data += imaginary_offset(from);
        check_narrowing(series, count, real_type(to));
    }
}
