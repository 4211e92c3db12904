// Makes the packages look installed: `dlopen` finds their extension modules among the linked ones,
// and any other file is extracted from its archive on first access. See overlay/_site_packages.py.

#include "runtime.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdbool.h>

PyObject *runtime_extract;

static bool is_inside(const char *path) {
    return path != NULL && strncmp(path, SITE_PACKAGES, strlen(SITE_PACKAGES)) == 0;
}

// What `dlopen(NULL)` opens, which ctypes does when it is imported.
static const Extension program;

// The functions of `ctypes.pythonapi` that packages such as dill and fsspec look up on import.
#define SYMBOL(name) {#name, (void *)name}
static const struct {
    const char *name;
    void *address;
} symbols[] = {
    SYMBOL(PyBytes_AsString),       SYMBOL(PyBytes_FromStringAndSize),
    SYMBOL(PyCapsule_GetContext),   SYMBOL(PyCapsule_GetDestructor),
    SYMBOL(PyCapsule_GetName),      SYMBOL(PyCapsule_GetPointer),
    SYMBOL(PyCapsule_IsValid),      SYMBOL(PyCapsule_New),
    SYMBOL(PyCapsule_SetContext),   SYMBOL(PyCapsule_SetDestructor),
    SYMBOL(PyCapsule_SetName),      SYMBOL(PyCapsule_SetPointer),
};

void *__real_dlopen(const char *path, int flags);
void *__wrap_dlopen(const char *path, int flags) {
    if (path == NULL) return (void *)&program;
    for (const Extension *it = runtime_extensions; is_inside(path) && it->path != NULL; it++) {
        const char *rest = path + strlen(SITE_PACKAGES);
        if (rest[0] == '/' && strcmp(rest + 1, it->path) == 0) return (void *)it;
    }
    return __real_dlopen(path, flags);
}

void *__real_dlsym(void *library, const char *name);
void *__wrap_dlsym(Extension *library, const char *name) {
    for (size_t index = 0; library == &program && index < Py_ARRAY_LENGTH(symbols); index++) {
        if (strcmp(symbols[index].name, name) == 0) return symbols[index].address;
    }
    bool is_init = library != NULL && library->init != NULL && strncmp(name, "PyInit", 6) == 0;
    return is_init ? library->init : __real_dlsym(library, name);
}

// Returns false, and sets errno, if a file could not be written.
static bool extract(const char *path, bool is_listed) {
    static bool is_extracting;
    if (!is_inside(path) || is_extracting || runtime_extract == NULL) return true;
    PyGILState_STATE lock = PyGILState_Ensure();
    PyObject *pending = PyErr_GetRaisedException();
    is_extracting = true;
    PyObject *result = PyObject_CallFunction(runtime_extract, "yi", path, is_listed);
    is_extracting = false;
    int error = result != NULL ? 0 : PyErr_ExceptionMatches(PyExc_OSError) ? ENOSPC : ENOMEM;
    Py_XDECREF(result);
    PyErr_SetRaisedException(pending);
    PyGILState_Release(lock);
    if (error != 0) errno = error;
    return error == 0;
}

#define EXTRACTING(Result, name, Second, failure) \
    Result __real_##name(const char *path, Second second); \
    Result __wrap_##name(const char *path, Second second) { \
        return extract(path, false) ? __real_##name(path, second) : failure; \
    }

EXTRACTING(int, access, int, -1)
EXTRACTING(FILE *, fopen, const char *, NULL)
EXTRACTING(int, lstat, void *, -1)
EXTRACTING(int, stat, void *, -1)

int __real_open(const char *path, int flags, ...);
int __wrap_open(const char *path, int flags, ...) {
    va_list rest;
    va_start(rest, flags);
    int mode = flags & O_CREAT || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(rest, int) : 0;
    va_end(rest);
    return extract(path, flags & O_DIRECTORY) ? __real_open(path, flags, mode) : -1;
}

DIR *__real_opendir(const char *path);
DIR *__wrap_opendir(const char *path) {
    return extract(path, true) ? __real_opendir(path) : NULL;
}
