// The entry points of a step program whose work is done by the Python module `_guest`.

#include <Python.h>
#include <stdlib.h>

#include "runtime.h"

#define EXPORT(name) __attribute__((export_name(name)))

static PyObject *guest;

static void flush(const char *name) {
    PyObject *stream = PySys_GetObject(name);
    if (stream != NULL && stream != Py_None) {
        Py_XDECREF(PyObject_CallMethod(stream, "flush", NULL));
        PyErr_Clear();
    }
}

static void flush_streams(void) {
    flush("stdout");
    flush("stderr");
    fflush(NULL);
}

// Returns `result`. If it is null, prints the pending exception and exits with code 1.
static PyObject *checked(PyObject *result) {
    if (result == NULL) {
        // Unlike PyErr_Print, this does not let SystemExit choose the exit code.
        PyErr_DisplayException(PyErr_GetRaisedException());
        flush_streams();
        _Exit(1);
    }
    return result;
}

static void require(PyStatus status) {
    if (PyStatus_Exception(status)) {
        Py_ExitStatusException(status);
    }
}

static void start_python(void) {
    PyPreConfig preconfig;
    PyPreConfig_InitIsolatedConfig(&preconfig);
    preconfig.utf8_mode = 1;
    require(Py_PreInitialize(&preconfig));
    if (PyImport_AppendInittab("_manyhands", runtime_module) != 0) {
        require(PyStatus_NoMemory());
    }

    PyConfig config;
    PyConfig_InitIsolatedConfig(&config);
    config.use_hash_seed = 1;
    config.hash_seed = 0;
    config.write_bytecode = 0;
    config.module_search_paths_set = 1;
    require(PyWideStringList_Append(&config.module_search_paths, L"/usr/local/lib/python313.zip"));
    require(PyConfig_SetString(&config, &config.home, L"/usr/local"));
    require(Py_InitializeFromConfig(&config));
    PyConfig_Clear(&config);
    Py_DECREF(checked(PyImport_ImportModule("_site_packages")));
}

static void call_guest(const char *function) {
    if (guest == NULL) {
        start_python();
        PyObject *path = PySys_GetObject("path");
        Py_DECREF(checked(PyObject_CallMethod(path, "insert", "is", 0, "/in")));
        guest = checked(PyImport_ImportModule("_guest"));
    }
    Py_DECREF(checked(PyObject_CallMethod(guest, function, NULL)));
    flush_streams();
}

EXPORT("manyhands_warm") void manyhands_warm(void) {
    call_guest("warm");
}

EXPORT("manyhands_step") int manyhands_step(void) {
    call_guest("step");
    return 1;
}
