/* The C++ exception runtime: the `__cxa_*` functions behind `throw` and `catch`. */
#include <stdlib.h>
#include <string.h>

#include "exceptions.h"
#include "ours.h"

/* The stack of caught exceptions, newest first, and the number of uncaught exceptions. */
static _Thread_local struct thrown *handled;
static _Thread_local unsigned uncaught_count;

OURS void *__cxa_allocate_exception(size_t size) {
    struct thrown *thrown = calloc(1, sizeof *thrown + size);
    if (thrown == NULL) manyhands_give_up("no memory is left for an exception", "");
    return object_of(thrown);
}
OURS void __cxa_free_exception(void *object) { free(thrown_of(object)); }

OURS void __cxa_increment_exception_refcount(void *object) {
    if (object != NULL) thrown_of(object)->owners++;
}
OURS void __cxa_decrement_exception_refcount(void *object) {
    if (object == NULL || --thrown_of(object)->owners > 0) return;
    struct thrown *thrown = thrown_of(object);
    if (thrown->destroy != NULL) thrown->destroy(object);
    free(thrown);
}

/* Null if the program has no handlers or the compiler lacks exceptions: see `cxx/catch.cc`. */
OURS void manyhands_throw_to_handler(struct thrown *thrown);
_Noreturn void terminate(void) __asm__("_ZSt9terminatev");

/* The most recently thrown exception, until a handler catches it. */
static _Thread_local struct thrown *unwinding;

static _Noreturn void start_unwinding(struct thrown *thrown) {
    unwinding = thrown;
    if (manyhands_throw_to_handler != NULL) manyhands_throw_to_handler(thrown);
#ifndef __wasm_exception_handling__
    manyhands_report("note", "catching an exception needs clang 20 or newer");
#endif
    terminate();
}

struct thrown *manyhands_fatal_exception(void) {
    /* `std::terminate` counts as a handler, so that a terminate handler can rethrow. */
    if (unwinding != NULL) manyhands_begin_catch(unwinding);
    return handled;
}

OURS struct thrown *__cxa_init_primary_exception(void *object, const struct type *type,
                                                 void *(*destroy)(void *)) {
    struct thrown *thrown = thrown_of(object);
    thrown->type = type;
    thrown->destroy = destroy;
    return thrown;
}
OURS _Noreturn void __cxa_throw(void *object, const struct type *type, void *(*destroy)(void *)) {
    struct thrown *thrown = __cxa_init_primary_exception(object, type, destroy);
    thrown->owners = 1;
    uncaught_count++;
    start_unwinding(thrown);
}

OURS void *__cxa_get_exception_ptr(struct thrown *thrown) { return thrown->caught; }
void *manyhands_begin_catch(struct thrown *thrown) {
    unwinding = NULL;
    /* A negative count marks a rethrown exception, which is already on the stack. */
    if (thrown->handlers < 0) thrown->handlers = -thrown->handlers;
    thrown->handlers++;
    uncaught_count--;
    if (handled != thrown) {
        thrown->older = handled;
        handled = thrown;
    }
    return thrown->caught;
}
OURS void __cxa_end_catch(void) {
    struct thrown *thrown = handled;
    if (thrown == NULL) return;
    int is_rethrown = thrown->handlers < 0;
    thrown->handlers += is_rethrown ? 1 : -1;
    if (thrown->handlers != 0) return;
    handled = thrown->older;
    if (is_rethrown) return;
    void *object = object_of(thrown);
    if (thrown->primary != NULL) free(thrown);
    __cxa_decrement_exception_refcount(object);
}
OURS _Noreturn void __cxa_rethrow(void) {
    if (handled == NULL) terminate();
    handled->handlers = -handled->handlers;
    uncaught_count++;
    start_unwinding(handled);
}

OURS const struct type *__cxa_current_exception_type(void) {
    return handled == NULL ? NULL : handled->type;
}
OURS void *__cxa_current_primary_exception(void) {
    if (handled == NULL) return NULL;
    __cxa_increment_exception_refcount(object_of(handled));
    return object_of(handled);
}
/* For `std::rethrow_exception`. A handler may hold the object already, so it gets a new header. */
OURS void __cxa_rethrow_primary_exception(void *object) {
    if (object == NULL) return;
    struct thrown *dependent = thrown_of(__cxa_allocate_exception(0));
    dependent->type = thrown_of(object)->type;
    dependent->primary = object;
    __cxa_increment_exception_refcount(object);
    uncaught_count++;
    start_unwinding(dependent);
}
OURS unsigned __cxa_uncaught_exceptions(void) { return uncaught_count; }
OURS int __cxa_uncaught_exception(void) { return uncaught_count > 0; }
