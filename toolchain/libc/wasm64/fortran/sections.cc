// Packs an argument such as `X(I, :)` before a call, and unpacks it afterwards. For these usual
// sections, flang's general functions spend most of their time on dispatch.
#include <cstdlib>
#include <cstring>

#include "descriptors.h"
#include "flang/Runtime/assign.h"

static bool is_usual(const Descriptor &array) {
    size_t bytes = array.ElementBytes();
    return array.rank() == 1 && !array.Addendum() && (bytes == 4 || bytes == 8);
}

static void copy(const Descriptor &target, const Descriptor &source) {
    char *to = target.OffsetElement(), *from = source.OffsetElement();
    auto [_, count, from_stride] = source.raw().dim[0];
    ptrdiff_t to_stride = target.GetDimension(0).ByteStride();
    bool is_wide = source.ElementBytes() == 8;
    for (; count > 0; count--, to += to_stride, from += from_stride) {
        is_wide ? memcpy(to, from, 8) : memcpy(to, from, 4);
    }
}

extern "C" void manyhands_copy_in(Descriptor &packed, const Descriptor &section, const char *file,
                                  int line) {
    size_t bytes = section.ElementBytes();
    void *block = is_usual(section) ? malloc(section.GetDimension(0).Extent() * bytes) : nullptr;
    if (block == nullptr) return FLANG(CopyInAssign)(packed, section, file, line);
    memcpy(&packed.raw(), &section.raw(), Descriptor::SizeInBytes(1));
    packed.raw().attribute = CFI_attribute_allocatable;
    packed.set_base_addr(block);
    packed.GetDimension(0).SetByteStride(bytes);
    copy(packed, section);
}

// `section` is null if the callee does not modify it.
extern "C" void manyhands_copy_out(Descriptor *section, Descriptor &packed, const char *file,
                                   int line) {
    if (!is_usual(packed)) return FLANG(CopyOutAssign)(section, packed, file, line);
    if (section != nullptr) copy(*section, packed);
    free(packed.OffsetElement());
    packed.set_base_addr(nullptr);
}
