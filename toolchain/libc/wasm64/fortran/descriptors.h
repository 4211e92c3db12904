// Reads flang's array descriptors.
#ifndef DESCRIPTORS_H
#define DESCRIPTORS_H
#include <span>

#include "bridge.h"
#include "flang-rt/runtime/descriptor.h"
#include "flang-rt/runtime/terminator.h"
#include "flang-rt/runtime/type-info.h"

using namespace Fortran::runtime;
using typeInfo::Component;
using typeInfo::DerivedType;

// The statement's place in the source, which flang passes to its runtime for error messages.
#define LOCATION const char *file, int line

// Null for an intrinsic type.
inline const DerivedType *derived_type(const Descriptor &item) {
    return item.type().IsDerived() && item.Addendum() ? item.Addendum()->derivedType() : nullptr;
}

inline std::span<const Component> components(const DerivedType &type) {
    return {type.component().OffsetElement<Component>(), type.component().InlineElements()};
}

// The first element, as a scalar.
inline variable first_element(const Descriptor &array) {
    auto [category, kind] =
        array.type().GetCategoryAndKind().value_or(std::pair(TypeCategory::Derived, 0));
    variable result;
    result.address = array.OffsetElement();
    result.kind = kind, result.rank = 0, result.element_bytes = array.ElementBytes();
    switch (category) {
    case TypeCategory::Integer:
    case TypeCategory::Unsigned: result.type = INTEGER; break;
    case TypeCategory::Real: result.type = REAL; break;
    case TypeCategory::Complex: result.type = COMPLEX; break;
    case TypeCategory::Character: result.type = CHARACTER; break;
    case TypeCategory::Logical: result.type = LOGICAL; break;
    case TypeCategory::Derived: result.type = DERIVED; break;
    }
    return result;
}

inline variable whole(const Descriptor &array) {
    variable result = first_element(array);
    result.rank = array.rank();
    ptrdiff_t bytes = result.element_bytes ?: 1;
    for (int i = 0; i < result.rank; i++) {
        const Dimension &bounds = array.GetDimension(i);
        if (bounds.ByteStride() % bytes != 0) {
            Terminator().Crash("an array of substrings or components cannot be a namelist item, an "
                               "internal file or a seed; copy it to an array of its own");
        }
        result.dimensions[i] = {bounds.ByteStride() / bytes, bounds.LowerBound(),
                                bounds.UpperBound()};
    }
    return result;
}

// Calls `visit` with the subscripts of each element, while it returns true.
template <typename Visit> bool each_element(const Descriptor &array, Visit visit) {
    SubscriptValue at[RANK_MAX];
    array.GetLowerBounds(at);
    for (size_t left = array.Elements(); left > 0; left--, array.IncrementSubscripts(at)) {
        if (!visit(at)) return false;
    }
    return true;
}
#endif
