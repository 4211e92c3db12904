// Walks arrays line by line. Flang's own functions compute each element's address from all of its
// subscripts, and look at its type again.
//
// The files that use this are compiled to bitcode. After inlining, ranks and types are constants.
// They handle the usual cases, and leave the others and all errors to flang's functions.
#ifndef LINES_H
#define LINES_H
#include <cstdlib>
#include <cstring>

#include "descriptors.h"

#define INLINE __attribute__((always_inline)) inline
#define INLINED __attribute__((always_inline))
#define SOURCE_LINE const char *file, int line

// The elements along one dimension.
struct Line {
    char *start;
    ptrdiff_t stride, count;
    size_t element_bytes;

    INLINE char *address(ptrdiff_t index) const { return start + index * stride; }

    template <typename Value> INLINE Value value(ptrdiff_t index) const {
        Value result;
        memcpy(&result, address(index), sizeof result);
        return result;
    }

    // An absent mask has no bytes.
    INLINE bool is_true(ptrdiff_t index) const {
        if (__builtin_expect(element_bytes == 4, true)) return value<int32_t>(index) != 0;
        if (element_bytes == 8) return value<int64_t>(index) != 0;
        if (element_bytes == 2) return value<int16_t>(index) != 0;
        return element_bytes == 0 || value<int8_t>(index) != 0;
    }
};

INLINE ptrdiff_t extent(const Descriptor &array, int dimension) {
    return array.GetDimension(dimension).Extent();
}

INLINE size_t line_count(const Descriptor &array, int along) {
    size_t count = 1;
    for (int i = 0; i < array.rank(); i++) count *= i == along ? 1 : extent(array, i);
    return count;
}

// Lines are numbered in the order of the elements. A scalar is repeated along any line.
INLINE Line line_of(const Descriptor *array, int along, size_t number) {
    if (array == nullptr) return {};
    Line result{array->OffsetElement(), 0, 1, array->ElementBytes()};
    int last = array->rank() - 1 - (along == array->rank() - 1);
    for (int i = 0; i < array->rank(); i++) {
        auto [_, count, stride] = array->raw().dim[i];
        if (i == along) {
            result.stride = stride, result.count = count;
        } else if (i == last) {
            result.start += number * stride;
        } else {
            result.start += number % count * stride, number /= count;
        }
    }
    return result;
}

// Whether the type is neither derived nor polymorphic.
INLINE bool is_intrinsic(const Descriptor &array) { return array.raw().extra == 0; }

INLINE bool has_same_type(const Descriptor &one, const Descriptor &other) {
    return one.raw().type == other.raw().type && one.ElementBytes() == other.ElementBytes();
}

INLINE bool has_same_shape(const Descriptor &one, const Descriptor &other) {
    bool is_same = one.rank() == other.rank();
    for (int i = 0; is_same && i < one.rank(); i++) is_same = extent(one, i) == extent(other, i);
    return is_same;
}

INLINE bool conforms(const Descriptor *mask, const Descriptor &array) {
    return mask == nullptr || mask->rank() == 0 || has_same_shape(*mask, array);
}

INLINE size_t total_bytes(const Descriptor &array) {
    return array.InlineElements() * array.ElementBytes();
}

INLINE void set_contiguous_strides(Descriptor &array) {
    size_t stride = array.ElementBytes();
    for (int i = 0; i < array.rank(); stride *= extent(array, i++)) {
        array.GetDimension(i).SetByteStride(stride);
    }
}

INLINE char *allocate_bytes(size_t bytes) {
    void *block = malloc(bytes ?: 1);
    if (block == nullptr) Terminator().Crash("no memory is left for an array of %zu bytes", bytes);
    return static_cast<char *>(block);
}

// Allocates the result of an intrinsic function. `extent_of` gets each dimension's number.
template <typename Extent>
INLINE char *allocate_result(Descriptor &result, int type, size_t bytes, int rank,
                             Extent extent_of) {
    auto &raw = result.raw();
    raw.elem_len = bytes, raw.version = CFI_VERSION, raw.rank = rank, raw.type = type;
    raw.attribute = CFI_attribute_allocatable, raw.extra = 0;
    for (int i = 0; i < rank; i++) {
        ptrdiff_t count = extent_of(i);
        raw.dim[i] = {1, count, static_cast<ptrdiff_t>(bytes)};
        bytes *= count;
    }
    char *block = allocate_bytes(bytes);
    return raw.base_addr = block, block;
}

// The same for a reduction of `array` along one dimension.
INLINE char *allocate_reduced(Descriptor &result, int type, size_t bytes, const Descriptor &array,
                              int along) {
    return allocate_result(result, type, bytes, array.rank() - 1,
                           [&](int i) INLINED { return extent(array, i + (i >= along)); });
}

// Calls `work` with the size of an element, which is a constant for the usual ones.
template <typename Work> INLINE void with_size(size_t bytes, Work work) {
    if (bytes == 4) return work(std::integral_constant<size_t, 4>());
    if (bytes == 8) return work(std::integral_constant<size_t, 8>());
    work(bytes);
}

// Copies the elements of `array` to `block`, or back.
template <bool IS_BACK = false> INLINE void gather(char *block, const Descriptor &array) {
    with_size(array.ElementBytes(), [&](auto bytes) INLINED {
        for (size_t number = 0, count = line_count(array, 0); number < count; number++) {
            Line line = line_of(&array, 0, number);
            for (ptrdiff_t i = 0; i < line.count; i++, block += bytes) {
                memcpy(IS_BACK ? line.address(i) : block, IS_BACK ? block : line.address(i), bytes);
            }
        }
    });
}

INLINE void scatter(const Descriptor &array, char *block) { gather<true>(block, array); }

INLINE void copy_elements(char *block, const Descriptor &array) {
    if (!array.IsContiguous()) return gather(block, array);
    memcpy(block, array.OffsetElement(), total_bytes(array));
}

inline __int128 integer_at(const char *address, int bytes) {
    __int128 value = static_cast<signed char>(address[bytes - 1]) < 0 ? -1 : 0;
    memcpy(&value, address, bytes);
    return value;
}
#endif
