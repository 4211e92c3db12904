// Walks arrays line by line. Flang's own functions compute each element's address from all of its
// subscripts, and look at its type again.
//
// The files that use this are compiled to bitcode, which is linked into each Fortran source before
// that is optimised. After inlining, ranks and types are constants. They handle the usual cases,
// and leave the others and all errors to flang's functions.
#ifndef LINES_H
#define LINES_H
#include <cstdlib>
#include <cstring>

#include "descriptors.h"

// The first is for lambdas and exported functions, and the second for local ones.
#define INLINED __attribute__((always_inline))
#define INLINE INLINED inline

// The elements along one dimension.
struct Line {
    char *start;
    ptrdiff_t stride, count;
    size_t element_bytes;

    INLINE char *address(ptrdiff_t index) const { return start + index * stride; }

    INLINE Line part(ptrdiff_t first, ptrdiff_t end) const {
        return {address(first), stride, end - first, element_bytes};
    }

    template <typename Value> INLINE Value value(ptrdiff_t index) const {
        Value result;
        memcpy(&result, address(index), sizeof result);
        return result;
    }

    // An absent mask has no bytes. As in gfortran's library, a value's lowest byte decides.
    INLINE bool is_true(ptrdiff_t index) const { return element_bytes == 0 || *address(index); }
};

INLINE ptrdiff_t extent(const Descriptor &array, int dimension) {
    return array.GetDimension(dimension).Extent();
}

// A loop over the dimensions would be unrolled too late for constants to propagate through it.
template <typename Visit> INLINE void each_dimension(int rank, Visit visit) {
    if (rank > 0) visit(0);
    if (rank > 1) visit(1);
    if (rank > 2) visit(2);
    for (int i = 3; i < rank; i++) visit(i);
}

INLINE size_t line_count(const Descriptor &array, int along) {
    size_t count = 1;
    each_dimension(array.rank(),
                   [&](int i) INLINED { count *= i == along ? 1 : extent(array, i); });
    return count;
}

INLINE size_t element_count(const Descriptor &array) { return line_count(array, -1); }

// Calls `visit` with the number of each line along the first dimension. A vector needs no loop.
template <typename Visit> INLINE void each_line(const Descriptor &array, Visit visit) {
    if (array.rank() == 1) return visit(0);
    for (size_t number = 0, count = line_count(array, 0); number < count; number++) visit(number);
}

// Lines are numbered in the order of the elements. A scalar is repeated along any line.
INLINE Line line_of(const Descriptor *array, int along, size_t number) {
    if (array == nullptr) return {};
    Line result{array->OffsetElement(), 0, 1, array->ElementBytes()};
    int last = array->rank() - 1 - (along == array->rank() - 1);
    each_dimension(array->rank(), [&](int i) INLINED {
        auto [_, count, stride] = array->raw().dim[i];
        if (i == along) {
            result.stride = stride, result.count = count;
        } else if (i == last) {
            result.start += number * stride;
        } else {
            result.start += number % count * stride, number /= count;
        }
    });
    return result;
}

// Whether the descriptor has no derived type. It may still be that of a CLASS(*) variable.
INLINE bool is_intrinsic(const Descriptor &array) { return array.raw().extra == 0; }

INLINE bool has_same_type(const Descriptor &one, const Descriptor &other) {
    return one.raw().type == other.raw().type && one.ElementBytes() == other.ElementBytes();
}

INLINE bool has_same_shape(const Descriptor &one, const Descriptor &other) {
    bool is_same = one.rank() == other.rank();
    each_dimension(one.rank(), [&](int i) INLINED {
        is_same = is_same && extent(one, i) == extent(other, i);
    });
    return is_same;
}

INLINE bool conforms(const Descriptor *mask, const Descriptor &array) {
    return mask == nullptr || mask->rank() == 0 || has_same_shape(*mask, array);
}

INLINE size_t total_bytes(const Descriptor &array) {
    return element_count(array) * array.ElementBytes();
}

// Returns the size of all elements.
INLINE size_t set_contiguous_strides(Descriptor &array) {
    size_t bytes = array.ElementBytes();
    each_dimension(array.rank(), [&](int i) INLINED {
        array.GetDimension(i).SetByteStride(bytes);
        bytes *= extent(array, i);
    });
    return bytes;
}

[[noreturn, gnu::noinline]] inline void fail_to_allocate(size_t bytes) {
    Terminator().Crash("no memory is left for an array of %zu bytes", bytes);
}

INLINE char *allocate_bytes(size_t bytes) {
    void *block = malloc(bytes ?: 1);
    if (block == nullptr) fail_to_allocate(bytes);
    return static_cast<char *>(block);
}

// One small temporary at a time needs no allocation. Threads are cooperative, so a flag suffices.
inline namespace manyhands {
alignas(16) inline char temporary[512];
inline bool is_temporary_used;
} // namespace manyhands

INLINE char *allocate_temporary(size_t bytes) {
    if (bytes > sizeof temporary || is_temporary_used) return allocate_bytes(bytes);
    is_temporary_used = true;
    return temporary;
}

INLINE void free_temporary(char *block) {
    if (block == temporary) is_temporary_used = false;
    else free(block);
}

// Describes a contiguous array, and returns its size. `extent_of` gets each dimension's number.
template <typename Extent>
INLINE size_t set_shape(Descriptor &result, int type, size_t bytes, int rank, Extent extent_of) {
    auto &raw = result.raw();
    raw.elem_len = bytes, raw.version = CFI_VERSION, raw.rank = rank, raw.type = type;
    raw.attribute = CFI_attribute_allocatable, raw.extra = 0;
    each_dimension(rank, [&](int i) INLINED { raw.dim[i] = {1, ptrdiff_t(extent_of(i)), 0}; });
    return set_contiguous_strides(result);
}

// Allocates the result of an intrinsic function.
template <typename Extent>
INLINE char *allocate_result(Descriptor &result, int type, size_t bytes, int rank,
                             Extent extent_of) {
    char *block = allocate_bytes(set_shape(result, type, bytes, rank, extent_of));
    result.set_base_addr(block);
    return block;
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

// Copies all of `from`. The lines do not overlap.
INLINE void copy_line(Line to, Line from) {
    with_size(from.element_bytes, [&](auto bytes) INLINED {
        if (to.stride == ptrdiff_t(bytes) && from.stride == ptrdiff_t(bytes)) {
            memcpy(to.start, from.start, from.count * bytes);
            return;
        }
#pragma clang loop vectorize(disable) unroll_count(4)
        for (ptrdiff_t i = 0; i < from.count; i++) memcpy(to.address(i), from.address(i), bytes);
    });
}

// Copies the elements of `array` to `block`, or back.
template <bool IS_BACK = false> INLINE void gather(char *block, const Descriptor &array) {
    size_t bytes = array.ElementBytes();
    each_line(array, [&](size_t number) INLINED {
        Line line = line_of(&array, 0, number), packed{block, ptrdiff_t(bytes), line.count, bytes};
        copy_line(IS_BACK ? line : packed, IS_BACK ? packed : line);
        block += line.count * bytes;
    });
}

INLINE void scatter(const Descriptor &array, char *block) { gather<true>(block, array); }

INLINE void copy_elements(char *block, const Descriptor &array) {
    if (!array.IsContiguous()) return gather(block, array);
    memcpy(block, array.OffsetElement(), total_bytes(array));
}
#endif
