// SPREAD, PACK, UNPACK, RESHAPE, and TRANSFER.
#include "flang/Runtime/misc-intrinsic.h"
#include "flang/Runtime/transformational.h"
#include "lines.h"

static INLINE ptrdiff_t count_true(const Descriptor &mask) {
    ptrdiff_t total = 0;
    each_line(mask, [&](size_t number) INLINED {
        Line line = line_of(&mask, 0, number);
#pragma clang loop unroll_count(4)
        for (ptrdiff_t i = 0; i < line.count; i++) total += line.is_true(i);
    });
    return total;
}

extern "C" INLINED void manyhands_spread(Descriptor &result, const Descriptor &source,
                                         int dimension, int64_t copies, LOCATION) {
    int along = dimension - 1, rank = source.rank() + 1;
    if (!is_intrinsic(source) || along < 0 || along >= rank || copies < 1) {
        return FLANG(Spread)(result, source, dimension, copies, file, line);
    }
    auto extent_of = [&](int i) INLINED {
        return i == along ? copies : extent(source, i - (i > along));
    };
    char *next = allocate_result(result, source.raw().type, source.ElementBytes(), rank, extent_of);
    // The dimensions before the new one form a block, which is repeated as a whole.
    size_t lines = line_count(source, 0), block_lines = 1;
    for (int i = 1; i < along; i++) block_lines *= extent(source, i);
    size_t bytes = source.ElementBytes();
    auto append = [&](Line from) INLINED {
        copy_line({next, ptrdiff_t(bytes), from.count, bytes}, from);
        next += from.count * bytes;
    };
    for (size_t first = 0; first < lines; first += block_lines) {
        Line from = line_of(&source, 0, first);
        if (along == 0) {
            for (ptrdiff_t i = 0; i < from.count; i++) append({from.address(i), 0, copies, bytes});
            continue;
        }
        for (int64_t copy = 0; copy < copies; copy++) {
            for (size_t i = 0; i < block_lines; i++) append(line_of(&source, 0, first + i));
        }
    }
}

extern "C" INLINED void manyhands_pack(Descriptor &result, const Descriptor &source,
                                       const Descriptor &mask, const Descriptor *vector, LOCATION) {
    bool is_usual = is_intrinsic(source) && has_same_shape(source, mask);
    Line rest = line_of(vector, 0, 0);
    bool is_counted = is_usual && size_t(rest.count) < element_count(source);
    ptrdiff_t selected = is_counted ? count_true(mask) : 0;
    if (!is_usual || (vector && (rest.count < selected || !has_same_type(source, *vector)))) {
        return FLANG(Pack)(result, source, mask, vector, file, line);
    }
    char *block = allocate_result(result, source.raw().type, source.ElementBytes(), 1,
                                  [&](int) { return vector ? rest.count : selected; });
    with_size(source.ElementBytes(), [&](auto bytes) INLINED {
        ptrdiff_t used = 0;
        each_line(source, [&](size_t number) INLINED {
            Line from = line_of(&source, 0, number), flags = line_of(&mask, 0, number);
#pragma clang loop unroll_count(4)
            for (ptrdiff_t i = 0; i < from.count; i++) {
                if (flags.is_true(i)) memcpy(block + used++ * bytes, from.address(i), bytes);
            }
        });
        if (vector == nullptr) return;
        copy_line(line_of(&result, 0, 0).part(used, rest.count), rest.part(used, rest.count));
    });
}

extern "C" INLINED void manyhands_unpack(Descriptor &result, const Descriptor &vector,
                                         const Descriptor &mask, const Descriptor &field,
                                         LOCATION) {
    Line values = line_of(&vector, 0, 0);
    bool is_short = size_t(values.count) < element_count(mask) && values.count < count_true(mask);
    if (!is_intrinsic(vector) || !has_same_type(vector, field) || !conforms(&field, mask) ||
        is_short) {
        return FLANG(Unpack)(result, vector, mask, field, file, line);
    }
    char *next = allocate_result(result, vector.raw().type, vector.ElementBytes(), mask.rank(),
                                 [&](int i) { return extent(mask, i); });
    with_size(vector.ElementBytes(), [&](auto bytes) INLINED {
        char *value = values.start;
        each_line(mask, [&](size_t number) INLINED {
            Line flags = line_of(&mask, 0, number), others = line_of(&field, 0, number);
#pragma clang loop unroll_count(4)
            for (ptrdiff_t i = 0; i < flags.count; i++, next += bytes) {
                bool is_taken = flags.is_true(i);
                memcpy(next, is_taken ? value : others.address(i), bytes);
                value += is_taken ? values.stride : 0;
            }
        });
    });
}

// Sets `bytes` of `block` to the elements of `source`, followed by copies of those of `pad`.
static void concatenate(char *block, size_t bytes, const Descriptor &source,
                        const Descriptor &pad) {
    size_t start = total_bytes(source), filled = std::min(total_bytes(pad), bytes - start);
    memcpy(block, source.OffsetElement(), start);
    memcpy(block + start, pad.OffsetElement(), filled);
    for (; start + filled < bytes; filled *= 2) {
        memcpy(block + start + filled, block + start, std::min(filled, bytes - start - filled));
    }
}

// Flang generates the loops itself unless there is an ORDER or a PAD.
extern "C" void manyhands_reshape(Descriptor &result, const Descriptor &source,
                                  const Descriptor &shape, const Descriptor *pad,
                                  const Descriptor *order, LOCATION) {
    Line extents = line_of(&shape, 0, 0), dimensions = line_of(order, 0, 0);
    auto extent_of = [&](int i) {
        return extents.element_bytes == 4 ? extents.value<int32_t>(i) : extents.value<int64_t>(i);
    };
    auto dimension_of = [&](int i) { return order ? dimensions.value<int>(i) - 1 : i; };
    bool is_usual = is_intrinsic(source) && source.IsContiguous() && extents.count <= RANK_MAX &&
                    (extents.element_bytes == 4 || extents.element_bytes == 8) &&
                    (!order || (dimensions.count == extents.count && order->ElementBytes() == 4));
    size_t bytes = source.ElementBytes();
    for (int i = 0, seen = 0; is_usual && i < extents.count; i++) {
        int dimension = dimension_of(i);
        is_usual = extent_of(i) >= 0 && !__builtin_mul_overflow(bytes, extent_of(i), &bytes) &&
                   dimension >= 0 && dimension < extents.count && !(seen & 1 << dimension);
        if (is_usual) seen |= 1 << dimension;
    }
    bool is_padded = bytes > total_bytes(source);
    bool can_pad = !order && pad && pad->IsContiguous() && total_bytes(*pad) > 0;
    if (!is_usual || (is_padded && !can_pad)) {
        return FLANG(Reshape)(result, source, shape, pad, order, file, line);
    }
    char *block =
        allocate_result(result, source.raw().type, source.ElementBytes(), extents.count, extent_of);
    if (is_padded) return concatenate(block, bytes, source, *pad);
    StaticDescriptor<RANK_MAX> storage;
    Descriptor &permuted = storage.descriptor();
    memcpy(&permuted.raw(), &result.raw(), Descriptor::SizeInBytes(0));
    for (int i = 0; i < extents.count; i++) {
        permuted.GetDimension(i) = result.GetDimension(dimension_of(i));
    }
    scatter(permuted, source.OffsetElement());
}

extern "C" INLINED void manyhands_transfer(Descriptor &result, const Descriptor &source,
                                           const Descriptor &mold, LOCATION) {
    size_t bytes = total_bytes(source), element_bytes = mold.ElementBytes();
    bool is_array = mold.rank() > 0;
    if (!is_intrinsic(mold) || element_bytes == 0 || !source.IsContiguous() ||
        (is_array ? bytes % element_bytes != 0 : bytes < element_bytes)) {
        return FLANG(Transfer)(result, source, mold, file, line);
    }
    char *block = allocate_result(result, mold.raw().type, element_bytes, is_array,
                                  [&](int) INLINED { return bytes / element_bytes; });
    memcpy(block, source.OffsetElement(), is_array ? bytes : element_bytes);
}
