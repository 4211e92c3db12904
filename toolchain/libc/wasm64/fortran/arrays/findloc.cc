// FINDLOC. Flang's own version has a loop for each combination of three kinds, and would add 2 MB
// to a program.
#include "lines.h"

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

// The shorter of two strings is padded with blanks.
INLINE bool is_same_text(Line one, Line other) {
    if (one.element_bytes < other.element_bytes) std::swap(one, other);
    for (size_t at = 0; at < one.element_bytes; at++) {
        if (one.start[at] != (at < other.element_bytes ? other.start[at] : ' ')) return false;
    }
    return true;
}

bool is_equal(const variable &a, const variable &b) {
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

// Calls `work` with a function that compares an element of `array` with `value`.
template <typename Work>
INLINE void with_comparison(const Descriptor &array, const Descriptor &value, Work work) {
    Line wanted = line_of(&value, 0, 0);
    auto as = [&]<typename Value>(Value constant) INLINED {
        work([=](Line line, ptrdiff_t i) INLINED { return line.value<Value>(i) == constant; });
    };
    switch (has_same_type(array, value) ? array.raw().type : CFI_type_other) {
    case CFI_type_int32_t: return as(wanted.value<int32_t>(0));
    case CFI_type_int64_t: return as(wanted.value<int64_t>(0));
    case CFI_type_float: return as(wanted.value<float>(0));
    case CFI_type_double: return as(wanted.value<double>(0));
    }
    if (array.raw().type == CFI_type_char && value.raw().type == CFI_type_char) {
        return work([=](Line line, ptrdiff_t i) INLINED {
            return is_same_text(line.part(i, i + 1), wanted);
        });
    }
    variable element = first_element(array), other = first_element(value);
    work([&](Line line, ptrdiff_t i) {
        element.address = line.address(i);
        return is_equal(element, other);
    });
}

// The position of the first or the last match, counted from 1. It is 0 without a match.
template <typename Matches>
INLINE ptrdiff_t position(Line line, Line mask, bool is_backward, Matches matches) {
#pragma clang loop unroll_count(4)
    for (ptrdiff_t step = 0; step < line.count; step++) {
        ptrdiff_t i = is_backward ? line.count - 1 - step : step;
        if (mask.is_true(i) && matches(line, i)) return i + 1;
    }
    return 0;
}

INLINE int integer_type(int kind) { return CFI_type_int8_t + __builtin_ctz(kind); }

INLINE void store(char *block, size_t index, __int128 value, int kind) {
    memcpy(block + index * kind, &value, kind);
}

INLINE void check(const Descriptor &array, const Descriptor *mask, LOCATION) {
    if (!conforms(mask, array)) Terminator(file, line).Crash("FINDLOC: MASK= has another shape");
}

} // namespace

extern "C" INLINED void FLANG(Findloc)(Descriptor &result, const Descriptor &array,
                                       const Descriptor &value, int kind, LOCATION,
                                       const Descriptor *mask, bool is_backward) {
    check(array, mask, file, line);
    size_t count = line_count(array, 0), number = 0, found = 0;
    with_comparison(array, value, [&](auto matches) INLINED {
        for (size_t step = 0; step < count && found == 0; step++) {
            number = is_backward ? count - 1 - step : step;
            Line values = line_of(&array, 0, number);
            found = position(values, line_of(mask, 0, number), is_backward, matches);
        }
    });
    char *block = allocate_result(result, integer_type(kind), kind, 1,
                                  [&](int) INLINED { return array.rank(); });
    store(block, 0, found, kind);
    for (int i = 1; i < array.rank(); i++) {
        store(block, i, found == 0 ? 0 : number % extent(array, i) + 1, kind);
        if (found != 0) number /= extent(array, i);
    }
}

extern "C" INLINED void FLANG(FindlocDim)(Descriptor &result, const Descriptor &array,
                                          const Descriptor &value, int kind, int dimension,
                                          LOCATION, const Descriptor *mask, bool is_backward) {
    check(array, mask, file, line);
    int along = dimension - 1;
    if (along < 0 || along >= array.rank()) {
        Terminator(file, line).Crash("FINDLOC: DIM=%d is out of range", dimension);
    }
    char *block = allocate_reduced(result, integer_type(kind), kind, array, along);
    with_comparison(array, value, [&](auto matches) INLINED {
        for (size_t number = 0, count = line_count(array, along); number < count; number++) {
            Line values = line_of(&array, along, number), flags = line_of(mask, along, number);
            store(block, number, position(values, flags, is_backward, matches), kind);
        }
    });
}
