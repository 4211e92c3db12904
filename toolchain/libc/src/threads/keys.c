/* Thread-specific values, and destructors of C++ `thread_local` objects. */
#include <pthread.h>
#include <stdbool.h>
#include <stdlib.h>

#include "../ours.h"
#include "local.h"

enum { KEYS = 1024, DESTRUCTOR_ROUNDS = 4 };

/* The generation is odd while a key exists, and tells values of a deleted key from newer ones. */
static struct {
    unsigned generation;
    void (*destroy)(void *);
} keys[KEYS];

static _Thread_local struct value {
    unsigned generation;
    void *pointer;
} *values;

static _Thread_local struct destructor {
    struct destructor *next;
    void (*destroy)(void *);
    void *object;
} *destructors;

static bool exists(pthread_key_t key) { return key < KEYS && keys[key].generation % 2 == 1; }

OURS int pthread_key_create(pthread_key_t *into, void (*destroy)(void *)) {
    for (pthread_key_t key = 0; key < KEYS; key++) {
        if (exists(key)) continue;
        keys[key].generation++;
        keys[key].destroy = destroy;
        *into = key;
        return 0;
    }
    return EAGAIN;
}

OURS int pthread_key_delete(pthread_key_t key) {
    if (!exists(key)) return EINVAL;
    keys[key].generation++;
    return 0;
}

OURS void *pthread_getspecific(pthread_key_t key) {
    bool is_set = values != NULL && exists(key) && values[key].generation == keys[key].generation;
    return is_set ? values[key].pointer : NULL;
}

OURS int pthread_setspecific(pthread_key_t key, const void *pointer) {
    if (!exists(key)) return EINVAL;
    if (values == NULL && (values = calloc(KEYS, sizeof *values)) == NULL) return ENOMEM;
    values[key] = (struct value){keys[key].generation, (void *)pointer};
    return 0;
}

static void destroy_objects(void) {
    while (destructors != NULL) {
        struct destructor last = *destructors;
        free(destructors);
        destructors = last.next;
        last.destroy(last.object);
    }
}

OURS int __cxa_thread_atexit(void (*destroy)(void *), void *object, void *library) {
    static bool is_registered;
    if (!is_registered) is_registered = atexit(destroy_objects) == 0;
    struct destructor *added = malloc(sizeof *added);
    if (added == NULL) manyhands_give_up("no memory is left for a thread", "");
    *added = (struct destructor){destructors, destroy, object};
    destructors = added;
    return 0;
}

void manyhands_destroy_locals(void) {
    destroy_objects();
    bool has_destroyed = values != NULL;
    for (int round = 0; round < DESTRUCTOR_ROUNDS && has_destroyed; round++) {
        has_destroyed = false;
        for (pthread_key_t key = 0; key < KEYS; key++) {
            void *pointer = pthread_getspecific(key);
            if (pointer == NULL || keys[key].destroy == NULL) continue;
            values[key].pointer = NULL;
            keys[key].destroy(pointer);
            has_destroyed = true;
        }
    }
    free(values);
    values = NULL;
}
