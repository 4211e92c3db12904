// What the runtime's own files share. manyhands/_build/link.py redirects a function `f` of the C
// library to `__wrap_f`, and `__real_f` is then the original.
#pragma once

#include <Python.h>

#define SITE_PACKAGES "/usr/local/lib/python3.13/site-packages"

// An extension module that is linked in. Its path is relative to SITE_PACKAGES.
typedef struct {
    const char *path;
    PyObject *(*init)(void);
} Extension;

// Generated for each runtime. The last path is null.
extern const Extension runtime_extensions[];

// The Python function that extracts a file of a package.
extern PyObject *runtime_extract;

// Creates the module `_manyhands`.
PyObject *runtime_module(void);
