// Assignments of whole arrays and structures. Flang's general function uses a work queue, which
// takes hundreds of instructions even for three numbers.
#include <span>

#include "flang-rt/runtime/type-info.h"
#include "flang/Runtime/assign.h"
#include "lines.h"

using typeInfo::Component;
using typeInfo::DerivedType;

// Its header contradicts assign.h.
extern "C" void FLANG(Destroy)(const Descriptor &);

namespace {

INLINE const DerivedType *derived_type(const Descriptor &array) {
    return array.Addendum() ? array.Addendum()->derivedType() : nullptr;
}

INLINE std::span<const Component> components(const DerivedType &type) {
    return {type.component().OffsetElement<Component>(), size_t(extent(type.component(), 0))};
}

// Whether a value is assigned by copying its bytes.
INLINE bool is_plain(const DerivedType *type) {
    return type == nullptr || (type->noDestructionNeeded() && type->noFinalizationNeeded() &&
                               type->noDefinedAssignment() && type->LenParameters() == 0);
}

// Whether the type would be plain, but for allocatable components of intrinsic types.
bool is_flat(const DerivedType &type) {
    if (!type.noFinalizationNeeded() || !type.noDefinedAssignment()) return false;
    for (const Component &component : components(type)) {
        switch (component.genre()) {
        case Component::Genre::Pointer: continue;
        case Component::Genre::Data:
            if (is_plain(component.derivedType())) continue;
            return false;
        case Component::Genre::Allocatable:
            if (component.category() != TypeCategory::Derived) continue;
            return false;
        default: return false;
        }
    }
    return type.LenParameters() == 0;
}

// Calls `visit` with each allocated component of a flat structure.
template <typename Visit>
INLINE void each_allocation(char *structure, const DerivedType &type, Visit visit) {
    for (const Component &component : components(type)) {
        if (component.genre() != Component::Genre::Allocatable) continue;
        auto &array = *reinterpret_cast<Descriptor *>(structure + component.offset());
        if (array.IsAllocated()) visit(array);
    }
}

void free_components(char *structure, const DerivedType &type) {
    each_allocation(structure, type, [](Descriptor &array) {
        free(array.OffsetElement());
        array.set_base_addr(nullptr);
    });
}

// Two flat structures are the same, or share no memory.
void assign_flat(char *to, const char *from, const DerivedType &type) {
    if (to == from) return;
    free_components(to, type);
    memcpy(to, from, type.sizeInBytes());
    each_allocation(to, type, [](Descriptor &array) {
        size_t bytes = total_bytes(array);
        array.set_base_addr(memcpy(allocate_bytes(bytes), array.OffsetElement(), bytes));
    });
}

// `from` may be a part of `to`.
void reallocate(Descriptor &to, const Descriptor &from) {
    char *block = allocate_bytes(total_bytes(from));
    copy_elements(block, from);
    to.raw().elem_len = from.ElementBytes();
    for (int i = 0; i < from.rank(); i++) {
        const Dimension &bounds = from.GetDimension(i);
        to.GetDimension(i).SetBounds(bounds.LowerBound(), bounds.UpperBound());
    }
    set_contiguous_strides(to);
    free(to.OffsetElement());
    to.set_base_addr(block);
}

// The arrays may overlap.
void assign_with_gaps(const Descriptor &to, const Descriptor &from) {
    alignas(16) char buffer[256];
    size_t bytes = total_bytes(from);
    char *block = bytes <= sizeof buffer ? buffer : allocate_bytes(bytes);
    gather(block, from);
    to.IsContiguous() ? (void)memcpy(to.OffsetElement(), block, bytes) : scatter(to, block);
    if (block != buffer) free(block);
}

// Returns false, and changes nothing, if flang's function must assign or report an error.
bool try_assign(Descriptor &to, const Descriptor &from) {
    // A buffer for a larger array would need much memory, which flang avoids without an overlap.
    enum { BUFFER_BYTES_MAX = 1 << 20 };
    const DerivedType *type = derived_type(to);
    if (to.raw().type != from.raw().type || to.rank() != from.rank() || !from.IsAllocated() ||
        to.raw().extra != from.raw().extra || type != derived_type(from)) {
        return false;
    }
    bool fits = to.IsAllocated() && has_same_type(to, from) && has_same_shape(to, from);
    if (!is_plain(type)) {
        if (!fits || to.rank() > 0 || !is_flat(*type)) return false;
        return assign_flat(to.OffsetElement(), from.OffsetElement(), *type), true;
    }
    if (!fits) return to.IsAllocatable() && (reallocate(to, from), true);
    size_t bytes = total_bytes(from);
    if (to.IsContiguous() && from.IsContiguous()) {
        return memmove(to.OffsetElement(), from.OffsetElement(), bytes), true;
    }
    return bytes <= BUFFER_BYTES_MAX && (assign_with_gaps(to, from), true);
}

} // namespace

extern "C" void manyhands_assign(Descriptor &to, const Descriptor &from, SOURCE_LINE) {
    if (!try_assign(to, from)) FLANG(Assign)(to, from, file, line);
}

// `to` may be uninitialised.
extern "C" void manyhands_assign_temporary(Descriptor &to, const Descriptor &from, SOURCE_LINE) {
    if (is_plain(derived_type(to)) && try_assign(to, from)) return;
    FLANG(AssignTemporary)(to, from, file, line);
}

extern "C" void manyhands_destroy(const Descriptor &variable) {
    const DerivedType *type = derived_type(variable);
    if (type == nullptr || variable.rank() > 0 || !variable.IsAllocated() || !is_flat(*type)) {
        return FLANG(Destroy)(variable);
    }
    free_components(variable.OffsetElement(), *type);
}
