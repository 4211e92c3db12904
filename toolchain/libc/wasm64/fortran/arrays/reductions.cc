// The reductions for which flang generates no loops: IALL, IANY, IPARITY, PARITY and NORM2, and
// the others if their DIM is a variable.
#include <cmath>
#include <complex>
#include <functional>
#include <limits>

#include "flang/Runtime/reduction.h"
#include "lines.h"

namespace {

// Combines the elements in their order. Flang's SUM would compensate for rounding errors.
template <typename Number, typename Operation, int INITIAL> struct Fold {
    using Value = Number;
    Value total = Value(INITIAL);

    INLINE void add(Value value, ptrdiff_t) { total = Operation()(total, value); }
    INLINE Value result() const { return total; }
};

// ALL and ANY, which the first element that is DECISIVE ends.
template <bool DECISIVE> struct Search {
    using Value = int32_t;
    bool is_found = false;

    INLINE void add(Value value, ptrdiff_t) { is_found = (value != 0) == DECISIVE; }
    INLINE Value result() const { return is_found == DECISIVE; }
};

struct Counting {
    INLINE int32_t operator()(int32_t count, int32_t flag) const { return count + (flag != 0); }
};

template <typename Integer> using Iall = Fold<Integer, std::bit_and<>, -1>;
template <typename Integer> using Iany = Fold<Integer, std::bit_or<>, 0>;
template <typename Integer> using Iparity = Fold<Integer, std::bit_xor<>, 0>;
using All = Search<false>;
using Any = Search<true>;
using Count = Fold<int32_t, Counting, 0>;

// Integers wrap around.
template <typename Number>
using Wrapping = std::conditional_t<std::is_integral_v<Number>, std::make_unsigned<Number>,
                                    std::type_identity<Number>>::type;
template <typename Number> using Sum = Fold<Wrapping<Number>, std::plus<>, 0>;
template <typename Number> using Product = Fold<Wrapping<Number>, std::multiplies<>, 1>;

// The first largest or smallest element, or its position. A NaN counts only if all elements are.
template <typename Number, bool IS_MAX, bool IS_POSITION> struct Extremum {
    using Value = Number;
    using Limits = std::numeric_limits<Number>;
    Value best = Limits::quiet_NaN();
    int32_t position = 0;

    INLINE void add(Value value, ptrdiff_t index) {
        // No element is within the initial NaN, but integers have none.
        bool has_best = Limits::has_quiet_NaN || position != 0;
        if (__builtin_expect(has_best && (IS_MAX ? value <= best : value >= best), true)) return;
        if (position == 0 || value == value) best = value, position = index + 1;
    }
    INLINE auto result() const {
        if constexpr (IS_POSITION) return position;
        else return position != 0 ? best : IS_MAX ? Limits::lowest() : Limits::max();
    }
};

template <typename Number> using Maxval = Extremum<Number, true, false>;
template <typename Number> using Minval = Extremum<Number, false, false>;
template <typename Number> using Maxloc = Extremum<Number, true, true>;
template <typename Number> using Minloc = Extremum<Number, false, true>;

// Scales the sum of squares by the largest magnitude, and rounds as gfortran does. That multiplies
// in another order for a DIM, where it calls its library.
template <typename Real, bool HAS_DIM> struct Norm {
    using Value = Real;
    Real scale = 1, sum = 0;

    INLINE void add(Real value, ptrdiff_t) {
        if (value == 0) return;
        Real magnitude = std::abs(value);
        if (scale < magnitude) {
            Real ratio = scale / magnitude;
            sum = 1 + (HAS_DIM ? sum * ratio * ratio : sum * (ratio * ratio)), scale = magnitude;
        } else {
            Real ratio = magnitude / scale;
            sum += ratio * ratio;
        }
    }
    INLINE Real result() const { return scale * std::sqrt(sum); }
};

template <typename Reduction> INLINE void add_line(Reduction &reduction, Line values, Line mask) {
#pragma clang loop unroll_count(4)
    for (ptrdiff_t i = 0; i < values.count; i++) {
        if (mask.is_true(i)) reduction.add(values.value<typename Reduction::Value>(i), i);
        if constexpr (requires { reduction.is_found; }) {
            if (reduction.is_found) return;
        }
    }
}

template <typename Reduction> INLINE auto reduce(const Descriptor &array, const Descriptor *mask) {
    Reduction reduction;
    each_line(array, [&](size_t number) INLINED {
        add_line(reduction, line_of(&array, 0, number), line_of(mask, 0, number));
    });
    return reduction.result();
}

// Returns false, without a result, unless the arguments are valid for the reduction. The result has
// the array's type, unless it is a `result_type`.
template <typename Reduction>
INLINE bool reduce_along(Descriptor &result, const Descriptor &array, int dimension,
                         const Descriptor *mask, int result_type = 0) {
    using Result = decltype(Reduction().result());
    int along = dimension - 1;
    bool is_valid = along >= 0 && along < array.rank() && conforms(mask, array);
    if (!is_valid || array.ElementBytes() != sizeof(typename Reduction::Value)) return false;
    char *block =
        allocate_reduced(result, result_type ?: array.raw().type, sizeof(Result), array, along);
    for (size_t number = 0, count = line_count(array, along); number < count; number++) {
        Reduction reduction;
        add_line(reduction, line_of(&array, along, number), line_of(mask, along, number));
        reinterpret_cast<Result *>(block)[number] = reduction.result();
    }
    return true;
}

// The same for an array of any usual integer or real type.
template <template <typename> typename Reduction, typename... Arguments>
INLINE bool reduce_numbers(Descriptor &result, const Descriptor &array, Arguments... arguments) {
    switch (array.raw().type) {
    case CFI_type_int32_t: return reduce_along<Reduction<int32_t>>(result, array, arguments...);
    case CFI_type_int64_t: return reduce_along<Reduction<int64_t>>(result, array, arguments...);
    case CFI_type_float: return reduce_along<Reduction<float>>(result, array, arguments...);
    case CFI_type_double: return reduce_along<Reduction<double>>(result, array, arguments...);
    default: return false;
    }
}

// A vector may have DIM=1.
INLINE bool is_total(int dimension) { return dimension == 0 || dimension == 1; }

} // namespace

#define TOTAL(name, Reduction, flang_name, kind, Integer)                                          \
    extern "C" INLINED Integer manyhands_##name##_##kind(const Descriptor &array, LOCATION,        \
                                                         int dimension, const Descriptor *mask) {  \
        if (is_total(dimension) && conforms(mask, array)) {                                        \
            return reduce<Reduction<Integer>>(array, mask);                                        \
        }                                                                                          \
        return FLANG(flang_name##kind)(array, file, line, dimension, mask);                        \
    }

#define BITS(name, Reduction, flang_name)                                                          \
    TOTAL(name, Reduction, flang_name, 4, int32_t)                                                 \
    TOTAL(name, Reduction, flang_name, 8, int64_t)                                                 \
    extern "C" INLINED void manyhands_##name##_along(Descriptor &result, const Descriptor &array,  \
                                                     int dimension, LOCATION,                      \
                                                     const Descriptor *mask) {                     \
        if (reduce_along<Reduction<int32_t>>(result, array, dimension, mask)) return;              \
        if (reduce_along<Reduction<int64_t>>(result, array, dimension, mask)) return;              \
        FLANG(flang_name##Dim)(result, array, dimension, file, line, mask);                        \
    }

BITS(iall, Iall, IAll)
BITS(iany, Iany, IAny)
BITS(iparity, Iparity, IParity)

extern "C" INLINED bool manyhands_parity(const Descriptor &mask, LOCATION, int dimension) {
    if (!is_total(dimension)) return FLANG(Parity)(mask, file, line, dimension);
    unsigned trues = 0;
    each_line(mask, [&](size_t number) INLINED {
        Line flags = line_of(&mask, 0, number);
        for (ptrdiff_t i = 0; i < flags.count; i++) trues += flags.is_true(i);
    });
    return trues % 2;
}

#define NORM(kind, Real)                                                                           \
    extern "C" Real manyhands_norm2_##kind(const Descriptor &array, LOCATION, int dimension) {     \
        if (!is_total(dimension)) return FLANG(Norm2_##kind)(array, file, line, dimension);        \
        return reduce<Norm<Real, false>>(array, nullptr);                                          \
    }

NORM(4, float)
NORM(8, double)

extern "C" void manyhands_norm2_along(Descriptor &result, const Descriptor &array, int dimension,
                                      LOCATION) {
    if (reduce_along<Norm<float, true>>(result, array, dimension, nullptr)) return;
    if (reduce_along<Norm<double, true>>(result, array, dimension, nullptr)) return;
    FLANG(Norm2Dim)(result, array, dimension, file, line);
}

#define ALONG Descriptor &result, const Descriptor &array, int dimension

extern "C" INLINED void manyhands_sum_along(ALONG, LOCATION, const Descriptor *mask) {
    bool is_done = array.raw().type == CFI_type_double_Complex
                       ? reduce_along<Sum<std::complex<double>>>(result, array, dimension, mask)
                   : array.raw().type == CFI_type_float_Complex
                       ? reduce_along<Sum<std::complex<float>>>(result, array, dimension, mask)
                       : reduce_numbers<Sum>(result, array, dimension, mask);
    if (!is_done) FLANG(SumDim)(result, array, dimension, file, line, mask);
}

#define VALUES(name, Reduction)                                                                    \
    extern "C" INLINED void manyhands_##name##_along(ALONG, LOCATION, const Descriptor *mask) {    \
        if (reduce_numbers<Reduction>(result, array, dimension, mask)) return;                     \
        FLANG(Reduction##Dim)(result, array, dimension, file, line, mask);                         \
    }

VALUES(product, Product)
VALUES(maxval, Maxval)
VALUES(minval, Minval)

#define POSITIONS(name, Reduction)                                                                 \
    extern "C" INLINED void manyhands_##name##_along(Descriptor &result, const Descriptor &array,  \
                                                     int kind, int dimension, LOCATION,            \
                                                     const Descriptor *mask, bool is_backward) {   \
        if (kind == 4 && !is_backward &&                                                           \
            reduce_numbers<Reduction>(result, array, dimension, mask, CFI_type_int32_t)) {         \
            return;                                                                                \
        }                                                                                          \
        FLANG(Reduction##Dim)(result, array, kind, dimension, file, line, mask, is_backward);      \
    }

POSITIONS(maxloc, Maxloc)
POSITIONS(minloc, Minloc)

#define FLAGS(name, Reduction)                                                                     \
    extern "C" INLINED void manyhands_##name##_along(ALONG, LOCATION) {                            \
        if (reduce_along<Reduction>(result, array, dimension, nullptr)) return;                    \
        FLANG(Reduction##Dim)(result, array, dimension, file, line);                               \
    }

FLAGS(all, All)
FLAGS(any, Any)

extern "C" INLINED void manyhands_count_along(ALONG, int kind, LOCATION) {
    bool is_done =
        kind == 4 && reduce_along<Count>(result, array, dimension, nullptr, CFI_type_int32_t);
    if (!is_done) FLANG(CountDim)(result, array, dimension, kind, file, line);
}
