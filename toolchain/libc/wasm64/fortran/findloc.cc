// FINDLOC. Flang's own version has a loop for each combination of three kinds, and would add 2 MB
// to a program.
#include <cstring>

#include "descriptors.h"
#include "flang-rt/runtime/tools.h"

namespace {

__int128 integer_at(const char *address, int bytes) {
    __int128 value = static_cast<signed char>(address[bytes - 1]) < 0 ? -1 : 0;
    memcpy(&value, address, bytes);
    return value;
}

// The real (0) or imaginary (1) part of a number.
template <typename Real> Real part(const variable &number, int index) {
    if (index == 1 && number.type != COMPLEX) return 0;
    if (number.type == INTEGER) return integer_at(static_cast<char *>(number.address), number.kind);
    if (number.kind == 4) return static_cast<float *>(number.address)[index];
    if (number.kind == 8) return static_cast<double *>(number.address)[index];
    return static_cast<long double *>(number.address)[index];
}

template <typename Real> bool is_equal_as(const variable &a, const variable &b) {
    return part<Real>(a, 0) == part<Real>(b, 0) && part<Real>(a, 1) == part<Real>(b, 1);
}

bool is_equal(const variable &a, const variable &b) {
    // The shorter of two strings is padded with blanks.
    auto at = [](const variable &value, size_t offset) {
        const char *start = static_cast<char *>(value.address);
        return offset < value.element_bytes ? integer_at(start + offset, value.kind) : ' ';
    };
    if (a.type == LOGICAL) return !at(a, 0) == !at(b, 0);
    if (a.type == CHARACTER) {
        size_t end = std::max(a.element_bytes, b.element_bytes), offset = 0;
        while (offset < end && at(a, offset) == at(b, offset)) offset += a.kind;
        return offset == end;
    }
    switch (std::max(a.type == INTEGER ? 0 : a.kind, b.type == INTEGER ? 0 : b.kind)) {
    case 0: return at(a, 0) == at(b, 0);
    case 4: return is_equal_as<float>(a, b);
    case 8: return is_equal_as<double>(a, b);
    default: return is_equal_as<long double>(a, b);
    }
}

// Calls `found` with the zero-based indices of each match in order, while it returns true.
template <typename Found>
void each_match(const Descriptor &array, const Descriptor &value, const Descriptor *mask,
                Found found) {
    variable element = first_element(array), wanted = first_element(value);
    each_element(array, [&](const SubscriptValue *at) {
        element.address = array.Element<char>(at);
        if (!is_equal(element, wanted)) return true;
        SubscriptValue indices[RANK_MAX], in_mask[RANK_MAX] = {};
        if (mask != nullptr) mask->GetLowerBounds(in_mask);
        for (int i = 0; i < array.rank(); i++) {
            in_mask[i] += indices[i] = at[i] - array.GetDimension(i).LowerBound();
        }
        return (mask != nullptr && !IsLogicalElementTrue(*mask, in_mask)) || found(indices);
    });
}

void allocate_zeros(Descriptor &result, int kind, int rank, const SubscriptValue *extents,
                    const Terminator &terminator) {
    result.Establish(TypeCategory::Integer, kind, nullptr, rank, extents,
                     CFI_attribute_allocatable);
    for (int i = 0; i < rank; i++) result.GetDimension(i).SetBounds(1, extents[i]);
    if (result.Allocate(nullptr) != 0) terminator.Crash("FINDLOC: no memory is left");
    memset(result.OffsetElement(), 0, result.Elements() * kind);
}

void store(char *address, __int128 value, int kind) { memcpy(address, &value, kind); }

} // namespace

extern "C" void FLANG(Findloc)(Descriptor &result, const Descriptor &array, const Descriptor &value,
                               int kind, const char *file, int line, const Descriptor *mask,
                               bool is_backward) {
    SubscriptValue rank = array.rank();
    allocate_zeros(result, kind, 1, &rank, Terminator(file, line));
    each_match(array, value, mask, [&](const SubscriptValue *indices) {
        for (int i = 0; i < rank; i++) store(result.OffsetElement(i * kind), indices[i] + 1, kind);
        return is_backward;
    });
}

extern "C" void FLANG(FindlocDim)(Descriptor &result, const Descriptor &array,
                                  const Descriptor &value, int kind, int dimension,
                                  const char *file, int line, const Descriptor *mask,
                                  bool is_backward) {
    Terminator terminator(file, line);
    int rank = array.rank() - 1, along = dimension - 1;
    if (along < 0 || along > rank) terminator.Crash("FINDLOC: DIM=%d is out of range", dimension);
    SubscriptValue extents[RANK_MAX], at[RANK_MAX];
    for (int i = 0; i < rank; i++) extents[i] = array.GetDimension(i + (i >= along)).Extent();
    allocate_zeros(result, kind, rank, extents, terminator);
    each_match(array, value, mask, [&](const SubscriptValue *indices) {
        for (int i = 0; i < rank; i++) at[i] = indices[i + (i >= along)] + 1;
        char *slot = result.Element<char>(at);
        if (is_backward || integer_at(slot, kind) == 0) store(slot, indices[along] + 1, kind);
        return is_backward || rank > 0;
    });
}
