# The interface is also that of wasm64.
/^#ifndef __wasm32__/,/^#endif/c #include <errno.h>
