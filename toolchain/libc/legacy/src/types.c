/* Matches thrown types against handlers, by the rules of C++ and the ABI's type information. */
#include <string.h>

#include "exceptions.h"
#include "ours.h"

/* Declares the vtable of a `std::type_info` subclass, which the C++ library defines. */
#define KIND(name, length, symbol)                                                                 \
    extern const void *const name[] __asm__("_ZTVN10__cxxabiv1" length symbol "E")
KIND(single_base_kind, "20", "__si_class_type_info");
KIND(multi_base_kind, "21", "__vmi_class_type_info");
KIND(pointer_kind, "19", "__pointer_type_info");
KIND(class_kind, "17", "__class_type_info");
KIND(function_kind, "20", "__function_type_info");

/* The type of `nullptr`. */
extern const struct type nullptr_type __asm__("_ZTIDn");

struct derived {
    struct type type;
    const struct type *base;
};

struct base {
    const struct type *type;
    /* Low bits: IS_VIRTUAL and IS_PUBLIC. High bits: an offset into the object or its vtable. */
    long offset_flags;
};

struct multi_derived {
    struct type type;
    unsigned flags, count;
    struct base bases[];
};

struct pointer {
    struct type type;
    /* The qualifiers of the pointee. */
    unsigned flags;
    const struct type *pointee;
};

enum { IS_VIRTUAL = 1, IS_PUBLIC = 2, OFFSET_SHIFT = 8, QUALIFIERS = 7 };

/* A vtable pointer points past the two header words of its vtable. */
static int has_kind(const struct type *type, const void *const kind[]) {
    return type->kind == kind + 2;
}

static int is_same(const struct type *one, const struct type *other) {
    return one == other || strcmp(one->name, other->name) == 0;
}

/* The state of a search for the base class subobjects of type `target`. */
struct search {
    const struct type *target;
    void *subobject;
    int count;
};

static void find_base(struct search *search, const struct type *type, char *object) {
    if (is_same(type, search->target)) {
        /* A virtual base that is reached by two paths counts once. */
        if (search->count == 0 || search->subobject != object) search->count++;
        search->subobject = object;
    } else if (has_kind(type, single_base_kind)) {
        find_base(search, ((const struct derived *)type)->base, object);
    } else if (has_kind(type, multi_base_kind)) {
        const struct multi_derived *multi = (const struct multi_derived *)type;
        for (unsigned i = 0; i < multi->count; i++) {
            const struct base *base = &multi->bases[i];
            if (!(base->offset_flags & IS_PUBLIC)) continue;
            long offset = base->offset_flags >> OFFSET_SHIFT;
            /* A null pointer stays null, and has no vtable to read. */
            if (object != NULL && base->offset_flags & IS_VIRTUAL) {
                offset = *(const long *)(*(const char *const *)object + offset);
            }
            find_base(search, base->type, object == NULL ? NULL : object + offset);
        }
    }
}

static int is_class_type(const struct type *type) {
    return has_kind(type, class_kind) || has_kind(type, single_base_kind) ||
           has_kind(type, multi_base_kind);
}

/* A handler for a class also catches derived classes, if the base is public and unambiguous. */
static int match_base(const struct type *target, const struct type *type, void **object) {
    if (!is_class_type(target) || !is_class_type(type)) return is_same(target, type);
    struct search search = {target, NULL, 0};
    find_base(&search, type, *object);
    if (search.count != 1) return 0;
    *object = search.subobject;
    return 1;
}

int manyhands_takes(const struct type *target, const struct type *type, void **object) {
    if (!has_kind(target, pointer_kind)) return match_base(target, type, object);
    if (is_same(type, &nullptr_type)) {
        *object = NULL;
        return 1;
    }
    if (!has_kind(type, pointer_kind)) return 0;
    /* A handler receives a pointer by value. */
    void *value = *(void **)*object;
    const struct pointer *to = (const struct pointer *)target, *from = (const struct pointer *)type;
    if (from->flags & ~to->flags & QUALIFIERS) return 0;
    int is_void = strcmp(to->pointee->name, "v") == 0 && !has_kind(from->pointee, function_kind);
    if (!is_void && !match_base(to->pointee, from->pointee, &value)) return 0;
    *object = value;
    return 1;
}
