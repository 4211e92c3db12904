// ALLOCATE, DEALLOCATE, MOVE_ALLOC, and the growing temporary of an array constructor.
#include <new>

#include "flang-rt/runtime/array-constructor.h"
#include "flang/Runtime/allocatable.h"
#include "flang/Runtime/array-constructor-consts.h"
#include "lines.h"

#define STATUS bool has_status, const Descriptor *message, LOCATION

// Returns false, and changes nothing, if flang's function must allocate or report an error.
static INLINE bool try_allocate(Descriptor &array) {
    if (!is_intrinsic(array) || !array.IsAllocatable() || array.IsAllocated()) return false;
    if (static_cast<ptrdiff_t>(array.ElementBytes()) < 0) return false;
    array.set_base_addr(malloc(total_bytes(array) ?: 1));
    if (array.IsAllocated()) set_contiguous_strides(array);
    return array.IsAllocated();
}

extern "C" void manyhands_set_bounds(Descriptor &array, int dimension, ptrdiff_t lower,
                                     ptrdiff_t upper) {
    if (array.IsAllocatable() && !array.IsAllocated()) {
        array.GetDimension(dimension).SetBounds(lower, upper);
    }
}

extern "C" int manyhands_allocate(Descriptor &array, int64_t *stream, STATUS, MemcpyFct copy) {
    if (try_allocate(array)) return 0;
    return FLANG(AllocatableAllocate)(array, stream, has_status, message, file, line, copy);
}

extern "C" int manyhands_allocate_from(Descriptor &array, const Descriptor &source, STATUS) {
    if (has_same_type(array, source) && has_same_shape(array, source) && try_allocate(array)) {
        copy_elements(array.OffsetElement(), source);
        return 0;
    }
    return FLANG(AllocatableAllocateSource)(array, source, has_status, message, file, line);
}

extern "C" int manyhands_deallocate(Descriptor &array, STATUS) {
    if (!is_intrinsic(array) || !array.IsAllocatable() || !array.IsAllocated()) {
        return FLANG(AllocatableDeallocate)(array, has_status, message, file, line);
    }
    free(array.OffsetElement());
    array.set_base_addr(nullptr);
    return 0;
}

extern "C" INLINED int manyhands_move_allocation(Descriptor &to, Descriptor &from,
                                                 const typeInfo::DerivedType *type, STATUS) {
    bool is_usual = is_intrinsic(to) && is_intrinsic(from) && to.raw().type == from.raw().type;
    if (!is_usual || to.OffsetElement() == from.OffsetElement()) {
        return FLANG(MoveAlloc)(to, from, type, has_status, message, file, line);
    }
    if (to.IsAllocated()) free(to.OffsetElement());
    to.set_base_addr(from.OffsetElement()).raw().elem_len = from.ElementBytes();
    each_dimension(to.rank(), [&](int i) INLINED { to.GetDimension(i) = from.GetDimension(i); });
    from.set_base_addr(nullptr);
    return 0;
}

extern "C" INLINED void manyhands_start_constructor(void *vector, Descriptor &to,
                                                    bool takes_lengths, LOCATION) {
    ptrdiff_t capacity = to.IsAllocated() ? extent(to, 0) : 0;
    new (vector) ArrayConstructorVector(to, 0, capacity, file, line, takes_lengths);
}

// Makes room for `count` further elements, and returns their address. The vector's extent is the
// final one from the start, if flang knows that.
static INLINE char *extend(ArrayConstructorVector &vector, ptrdiff_t count) {
    enum : ptrdiff_t { CAPACITY_MIN = 16 };
    Descriptor &to = vector.to;
    ptrdiff_t used = vector.nextValuePosition, &capacity = vector.actualAllocationSize;
    ptrdiff_t needed = std::max(used + count, extent(to, 0)), bytes = to.ElementBytes();
    if (to.IsAllocatable() && (!to.IsAllocated() || capacity < needed)) {
        capacity = std::max<ptrdiff_t>({needed, 2 * capacity, CAPACITY_MIN});
        char *block = allocate_bytes(capacity * bytes);
        if (to.IsAllocated()) memcpy(block, to.OffsetElement(), used * bytes);
        free(to.OffsetElement());
        to.set_base_addr(block).GetDimension(0).SetByteStride(bytes);
    }
    to.GetDimension(0).SetBounds(1, needed);
    vector.nextValuePosition += count;
    return to.OffsetElement(used * bytes);
}

extern "C" INLINED void manyhands_append(ArrayConstructorVector &vector, const Descriptor &values) {
    if (!is_intrinsic(vector.to) || !has_same_type(vector.to, values)) {
        return FLANG(PushArrayConstructorValue)(vector, values);
    }
    copy_elements(extend(vector, element_count(values)), values);
}

extern "C" INLINED void manyhands_append_scalar(ArrayConstructorVector &vector, void *value) {
    if (!is_intrinsic(vector.to)) return FLANG(PushArrayConstructorSimpleScalar)(vector, value);
    char *element = extend(vector, 1);
    with_size(vector.to.ElementBytes(), [&](auto bytes) { memcpy(element, value, bytes); });
}
