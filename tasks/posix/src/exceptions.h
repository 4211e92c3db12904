/* Thrown objects, and the types of C++ as programs carry them.
 *
 * Both follow the Itanium C++ ABI, which clang compiles for: what it says of types is taken from there, and
 * that a thrown object lies 32 bytes behind what is thrown. */
#ifndef EXCEPTIONS_H
#define EXCEPTIONS_H
#include <stddef.h>

/* A `std::type_info`. What follows depends on `kind`, a pointer into the kind's table of virtual functions. */
struct type {
    const void *const *kind;
    const char *name;
};

/* What is thrown: this, and the object behind it. */
struct thrown {
    const struct type *type;
    /* A destructor returns its object on this platform. */
    void *(*destroy)(void *);
    /* The part of the object that the handler takes. */
    void *caught;
    /* The next older one that is being handled. */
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

/* Whether a handler for `wanted` takes an object of type `thrown`; then `*object` becomes what it gets. */
int manyhands_takes(const struct type *wanted, const struct type *thrown, void **object);

/* Implements `__cxa_begin_catch`. */
void *manyhands_begin_catch(struct thrown *thrown);

/* The exception for which `std::terminate` was called, or NULL. */
struct thrown *manyhands_fatal_exception(void);
#endif
