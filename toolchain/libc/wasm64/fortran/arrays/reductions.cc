// The reductions for which flang generates no loops: IALL, IANY, IPARITY, PARITY and NORM2.
#include <cmath>
#include <functional>

#include "flang/Runtime/reduction.h"
#include "lines.h"

namespace {

template <typename Integer, typename Operation, int INITIAL> struct Bits {
    using Value = Integer;
    Value total = INITIAL;

    INLINE void add(Value value) { total = Operation()(total, value); }
    INLINE Value result() const { return total; }
};

template <typename Integer> using Iall = Bits<Integer, std::bit_and<>, -1>;
template <typename Integer> using Iany = Bits<Integer, std::bit_or<>, 0>;
template <typename Integer> using Iparity = Bits<Integer, std::bit_xor<>, 0>;

// Scales the sum of squares by the largest magnitude, and rounds as gfortran does. That multiplies
// in another order for a DIM, where it calls its library.
template <typename Real, bool HAS_DIM> struct Norm {
    using Value = Real;
    Real scale = 1, sum = 0;

    INLINE void add(Real value) {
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
    for (ptrdiff_t i = 0; i < values.count; i++) {
        if (mask.is_true(i)) reduction.add(values.value<typename Reduction::Value>(i));
    }
}

template <typename Reduction> INLINE auto reduce(const Descriptor &array, const Descriptor *mask) {
    Reduction reduction;
    for (size_t number = 0, count = line_count(array, 0); number < count; number++) {
        add_line(reduction, line_of(&array, 0, number), line_of(mask, 0, number));
    }
    return reduction.result();
}

// Returns false, without a result, unless the arguments are valid for the reduction.
template <typename Reduction>
INLINE bool reduce_along(Descriptor &result, const Descriptor &array, int dimension,
                         const Descriptor *mask) {
    using Value = Reduction::Value;
    int along = dimension - 1;
    bool is_valid = along >= 0 && along < array.rank() && conforms(mask, array);
    if (!is_valid || array.ElementBytes() != sizeof(Value)) return false;
    char *block = allocate_reduced(result, array.raw().type, sizeof(Value), array, along);
    for (size_t number = 0, count = line_count(array, along); number < count; number++) {
        Reduction reduction;
        add_line(reduction, line_of(&array, along, number), line_of(mask, along, number));
        reinterpret_cast<Value *>(block)[number] = reduction.result();
    }
    return true;
}

// A vector may have DIM=1.
INLINE bool is_total(int dimension) { return dimension == 0 || dimension == 1; }

} // namespace

#define TOTAL(name, Reduction, flang_name, kind, Integer)                                          \
    extern "C" INLINED Integer manyhands_##name##_##kind(const Descriptor &array, SOURCE_LINE,     \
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
                                                     int dimension, SOURCE_LINE,                   \
                                                     const Descriptor *mask) {                     \
        if (reduce_along<Reduction<int32_t>>(result, array, dimension, mask)) return;              \
        if (reduce_along<Reduction<int64_t>>(result, array, dimension, mask)) return;              \
        FLANG(flang_name##Dim)(result, array, dimension, file, line, mask);                        \
    }

BITS(iall, Iall, IAll)
BITS(iany, Iany, IAny)
BITS(iparity, Iparity, IParity)

extern "C" INLINED bool manyhands_parity(const Descriptor &mask, SOURCE_LINE, int dimension) {
    if (!is_total(dimension)) return FLANG(Parity)(mask, file, line, dimension);
    unsigned trues = 0;
    for (size_t number = 0, count = line_count(mask, 0); number < count; number++) {
        Line flags = line_of(&mask, 0, number);
        for (ptrdiff_t i = 0; i < flags.count; i++) trues += flags.is_true(i);
    }
    return trues % 2;
}

#define NORM(kind, Real)                                                                           \
    extern "C" Real manyhands_norm2_##kind(const Descriptor &array, SOURCE_LINE, int dimension) {  \
        if (!is_total(dimension)) return FLANG(Norm2_##kind)(array, file, line, dimension);        \
        return reduce<Norm<Real, false>>(array, nullptr);                                          \
    }

NORM(4, float)
NORM(8, double)

extern "C" void manyhands_norm2_along(Descriptor &result, const Descriptor &array, int dimension,
                                      SOURCE_LINE) {
    if (reduce_along<Norm<float, true>>(result, array, dimension, nullptr)) return;
    if (reduce_along<Norm<double, true>>(result, array, dimension, nullptr)) return;
    FLANG(Norm2Dim)(result, array, dimension, file, line);
}
