#!/bin/sh
# Linker wrapper for a distribution's rustc, which has no bundled WASI libraries: runs clang with
# the distribution's wasi-libc. A library crate (a step program) must be linked as a WASI reactor.
# rustc requests that with -shared, which clang accepts only for dynamic libraries.
for argument do
    shift
    [ "$argument" = -shared ] && argument=-mexec-model=reactor
    set -- "$@" "$argument"
done
exec "${WASI_CLANG:-clang-22}" "$@" --target=wasm32-wasi
