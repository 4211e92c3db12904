// The built-in module `_manyhands`.

#include "runtime.h"

// The C library reports each of its stubs only once.
enum { STUBS_MAX = 128 };
static const char *stubs[STUBS_MAX];
static int stub_count;

void __wrap_manyhands_stub(const char *text) {
    if (stub_count < STUBS_MAX) stubs[stub_count++] = strdup(text);
}

static PyObject *pop_stub(PyObject *module, PyObject *unused) {
    return Py_BuildValue("z", stub_count == 0 ? NULL : stubs[--stub_count]);
}

static PyObject *set_extractor(PyObject *module, PyObject *function) {
    Py_XSETREF(runtime_extract, Py_NewRef(function));
    Py_RETURN_NONE;
}

static PyObject *call_if_matching(PyObject *pair, PyObject *const *arguments, Py_ssize_t count) {
    PyObject *callback = PyTuple_GET_ITEM(pair, 0), *classes = PyTuple_GET_ITEM(pair, 1);
    if (count == 0 || !PyErr_GivenExceptionMatches(arguments[count - 1], classes)) Py_RETURN_NONE;
    return PyObject_Vectorcall(callback, arguments, count, NULL);
}

static PyObject *filter_exceptions(PyObject *module, PyObject *pair) {
    static PyMethodDef filtered = {"filtered", (PyCFunction)call_if_matching, METH_FASTCALL};
    PyObject *callback, *classes;
    if (!PyArg_ParseTuple(pair, "OO", &callback, &classes)) return NULL;
    return PyCFunction_New(&filtered, pair);
}

static PyMethodDef functions[] = {
    {"pop_stub", pop_stub, METH_NOARGS, "Describes an unsupported C call, or returns None."},
    {"set_extractor", set_extractor, METH_O, "Sets the function that extracts packages' files."},
    {"filter_exceptions", filter_exceptions, METH_VARARGS,
     "Wraps a callback, so that it runs only if its last argument has one of some classes."},
    {NULL},
};

PyObject *runtime_module(void) {
    static PyModuleDef definition = {PyModuleDef_HEAD_INIT, "_manyhands", .m_methods = functions};
    return PyModuleDef_Init(&definition);
}
