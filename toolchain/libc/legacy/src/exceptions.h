/* Exception headers and run-time type information.
 *
 * Both follow the Itanium C++ ABI as clang uses it: the ABI defines the layout of type information,
 * and clang expects the thrown object 32 bytes after the header's start. */
#ifndef EXCEPTIONS_H
#define EXCEPTIONS_H
#include <stddef.h>

/* A `std::type_info`. `kind` is its vtable pointer, which determines the fields that follow. */
struct type {
    const void *const *kind;
    const char *name;
};

/* The header of an exception. The thrown object follows it in memory. */
struct thrown {
    const struct type *type;
    /* A destructor returns its object on this platform. */
    void *(*destroy)(void *);
    /* The adjusted pointer that the handler receives. */
    void *caught;
    /* The next entry in the stack of caught exceptions. */
    struct thrown *older;
    int handlers, owners;
    /* The object, if it belongs to another header: see `std::rethrow_exception`. */
    void *primary;
    int padding;
};

_Static_assert(sizeof(struct thrown) == 32, "clang looks for the object behind 32 bytes");

static inline void *object_of(struct thrown *thrown) {
    return thrown->primary != NULL ? thrown->primary : thrown + 1;
}
static inline struct thrown *thrown_of(void *object) { return (struct thrown *)object - 1; }

/* Whether a handler for `target` catches the type `thrown`. If so, adjusts `*object` for it. */
int manyhands_takes(const struct type *target, const struct type *thrown, void **object);

/* Implements `__cxa_begin_catch`. */
void *manyhands_begin_catch(struct thrown *thrown);

/* The exception for which `std::terminate` was called, or NULL. */
struct thrown *manyhands_fatal_exception(void);
#endif
