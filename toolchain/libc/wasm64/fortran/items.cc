// The parts of flang's I/O interface that take descriptors: arrays, derived types and namelists.
#include <cstdio>
#include <cstring>
#include <new>
#include <optional>

#include "descriptors.h"
#include "flang-rt/runtime/namelist.h"

using Fortran::common::DefinedIo;
using io::NonTbpDefinedIoTable;
using typeInfo::SpecialBinding;

struct defined_io {
    const DerivedType &type;
    void (*procedure)();
    // Whether the procedure takes a descriptor of its object, and integers of 8 bytes.
    bool is_polymorphic, has_wide_integers;
};

namespace {

enum Direction { Input, Output };

// Calls `visit` with each component of one element and its descriptor, while it returns true.
template <typename Visit>
bool each_component(const Descriptor &item, const SubscriptValue *at, Visit visit) {
    for (const Component &component : components(*derived_type(item))) {
        StaticDescriptor<RANK_MAX, true> storage;
        Terminator terminator;
        component.CreatePointerDescriptor(storage.descriptor(), item, terminator, at);
        if (!visit(component, storage.descriptor())) return false;
    }
    return true;
}

struct Transfer {
    statement *self;
    Direction direction;
    // The I/O procedures in scope that are not bound to their types. May be null.
    const NonTbpDefinedIoTable *generics;

    std::optional<defined_io> find_procedure(const DerivedType &type) const {
        using Which = SpecialBinding::Which;
        constexpr std::pair<DefinedIo, Which> kinds[2][2] = {
            {{DefinedIo::ReadUnformatted, Which::ReadUnformatted},
             {DefinedIo::ReadFormatted, Which::ReadFormatted}},
            {{DefinedIo::WriteUnformatted, Which::WriteUnformatted},
             {DefinedIo::WriteFormatted, Which::WriteFormatted}},
        };
        if (!manyhands_io_allows_defined(self)) return {};
        auto [generic_kind, bound_kind] = kinds[direction][manyhands_io_is_formatted(self)];
        if (const auto *generic = generics ? generics->Find(type, generic_kind) : nullptr) {
            if (generic->subroutine == nullptr) return {};
            return {{type, generic->subroutine, (generic->flags & io::IsDtvArgPolymorphic) != 0,
                     (generic->flags & io::DefinedIoInteger8) != 0}};
        }
        const SpecialBinding *bound = type.FindSpecialBinding(bound_kind);
        bool is_hidden = generics && generics->ignoreNonTbpEntries;
        if (bound == nullptr || (is_hidden && !bound->IsTypeBound())) return {};
        const auto *bindings = type.binding().OffsetElement<typeInfo::Binding>();
        return {{type, bound->GetProc<void (*)()>(bindings), bound->IsArgDescriptor(0),
                 bound->specialCaseFlag()}};
    }

    // Like gfortran, this transfers a structure by components, so files have no padding.
    bool derived(const Descriptor &array, const DerivedType &type) const {
        std::optional<defined_io> defined = find_procedure(type);
        return each_element(array, [&](const SubscriptValue *at) {
            void *object = array.Element<char>(at);
            if (defined) return manyhands_io_transfer_defined(self, object, &*defined);
            return each_component(array, at, [&](auto &, auto &part) { return item(part); });
        });
    }

    bool item(const Descriptor &array) const {
        if (const DerivedType *type = derived_type(array)) return derived(array, *type);
        variable first = first_element(array);
        auto transfer = [&](void *address, size_t count) {
            return manyhands_io_transfer(self, first.type, first.kind, address, first.element_bytes,
                                         count);
        };
        if (array.IsContiguous()) return transfer(first.address, array.Elements());
        return each_element(array, [&](auto at) { return transfer(array.Element<char>(at), 1); });
    }

    void add_to_namelist(const char *name, const Descriptor &array) const {
        const DerivedType *type = derived_type(array);
        const defined_io *defined = nullptr;
        if (auto found = type ? find_procedure(*type) : std::nullopt) {
            defined = new (manyhands_io_allocate(self, sizeof *found)) defined_io(*found);
        }
        variable described = whole(array);
        manyhands_io_add_to_namelist(self, name, &described, defined);
        if (type == nullptr || defined != nullptr) return;
        each_component(array, nullptr, [&](const Component &component, const Descriptor &part) {
            int length = component.name().ElementBytes();
            char path[strlen(name) + length + 2];
            // After a `+`, libgfortran lets the input omit the name of the parent type.
            sprintf(path, "%s%c%.*s", name, type->hasParent() ? '+' : '%', length,
                    component.name().OffsetElement());
            return add_to_namelist(path, part), true;
        });
    }

    bool namelist(const io::NamelistGroup &group) const {
        for (auto &[name, array] : std::span(group.item, group.items)) add_to_namelist(name, array);
        return manyhands_io_transfer_namelist(self, group.groupName);
    }
};

template <typename Integer> int call_with(const defined_io &defined, const defined_io_call &call) {
    StaticDescriptor<0, true> polymorphic;
    polymorphic.descriptor().Establish(defined.type, call.object, 0);
    void *object = defined.is_polymorphic ? &polymorphic.descriptor() : call.object;
    Integer unit = call.unit, status = 0;
    auto invoke = [&](auto... arguments) {
        reinterpret_cast<void (*)(decltype(arguments)...)>(defined.procedure)(arguments...);
        return status;
    };
    if (!call.iotype) return invoke(object, &unit, &status, call.message, call.message_length);
    SubscriptValue count = call.value_count;
    Integer values[count + 1];
    std::copy_n(call.values, count, values);
    StaticDescriptor<1> list;
    list.descriptor().Establish(TypeCategory::Integer, sizeof(Integer), values, 1, &count);
    return invoke(object, &unit, call.iotype, &list.descriptor(), &status, call.message,
                  call.iotype_length, call.message_length);
}

// `array` is given instead of `text` if the format is an array that may have gaps.
statement *with_format(statement *self, const char *text, size_t length, const Descriptor *array) {
    if (array != nullptr) {
        size_t bytes = array->ElementBytes();
        length = array->Elements() * bytes;
        void *next = manyhands_io_allocate(self, length);
        text = static_cast<char *>(next);
        each_element(*array, [&](const SubscriptValue *at) {
            return next = mempcpy(next, array->Element<char>(at), bytes), true;
        });
    }
    manyhands_io_set_format(self, text, length);
    return self;
}

statement *with_file(statement *self, const variable &file) {
    manyhands_io_set_internal_file(self, &file);
    return self;
}

} // namespace

#define FORMAT const char *format, size_t format_length, const Descriptor *format_array
#define UNUSED_SCRATCH void **, size_t

#define ENTRY_POINTS(direction)                                                                    \
    statement *FLANG_IO(BeginExternalFormatted##direction)(FORMAT, int unit, LOCATION) {           \
        statement *self = FLANG_IO(BeginExternalList##direction)(unit, file, line);                \
        return with_format(self, format, format_length, format_array);                             \
    }                                                                                              \
    statement *FLANG_IO(BeginInternalList##direction)(char *text, size_t length, UNUSED_SCRATCH,   \
                                                      LOCATION) {                                  \
        statement *self = FLANG_IO(BeginExternalList##direction)(0, file, line);                   \
        return with_file(self, {text, CHARACTER, 1, 0, length});                                   \
    }                                                                                              \
    statement *FLANG_IO(BeginInternalArrayList##direction)(const Descriptor &records,              \
                                                           UNUSED_SCRATCH, LOCATION) {             \
        return with_file(FLANG_IO(BeginExternalList##direction)(0, file, line), whole(records));   \
    }                                                                                              \
    statement *FLANG_IO(BeginInternalFormatted##direction)(char *text, size_t length, FORMAT,      \
                                                           UNUSED_SCRATCH, LOCATION) {             \
        statement *self = FLANG_IO(BeginInternalList##direction)(text, length, 0, 0, file, line);  \
        return with_format(self, format, format_length, format_array);                             \
    }                                                                                              \
    statement *FLANG_IO(BeginInternalArrayFormatted##direction)(const Descriptor &records, FORMAT, \
                                                                UNUSED_SCRATCH, LOCATION) {        \
        statement *self = FLANG_IO(BeginInternalArrayList##direction)(records, 0, 0, file, line);  \
        return with_format(self, format, format_length, format_array);                             \
    }                                                                                              \
    bool FLANG_IO(direction##Descriptor)(statement *self, const Descriptor &array) {               \
        return Transfer{self, direction, nullptr}.item(array);                                     \
    }                                                                                              \
    bool FLANG_IO(direction##DerivedType)(statement *self, const Descriptor &array,                \
                                          const NonTbpDefinedIoTable *generics) {                  \
        return Transfer{self, direction, generics}.item(array);                                    \
    }                                                                                              \
    bool FLANG_IO(direction##Namelist)(statement *self, const io::NamelistGroup &group) {          \
        return Transfer{self, direction, group.nonTbpDefinedIo}.namelist(group);                   \
    }

extern "C" {
ENTRY_POINTS(Input)
ENTRY_POINTS(Output)

int manyhands_io_call_defined(const defined_io *defined, const defined_io_call *call) {
    return (defined->has_wide_integers ? call_with<int64_t> : call_with<int>)(*defined, *call);
}
}
