#!/bin/bash
# Builds a native CPython from the patched source. It freezes and compiles modules for the cross
# build, and it is instrumented to record the profile that guides the optimiser.
. "$HERE/steps/common.sh"

unpack cpython
fresh "$WORK/host"
for module in _bz2 _codecs_{cn,hk,iso2022,jp,kr,tw} _ctypes _curses{,_panel} _dbm _gdbm _hashlib \
    _lzma _sqlite3 _ssl _tkinter _uuid readline zlib; do
    export "py_cv_module_$module=n/a"
done
# A profile applies only to functions with the same syntax tree, hence no computed gotos.
../src/cpython/configure CC=clang-22 OPT='-O1 -DNDEBUG' \
    CFLAGS_NODIST='-w -fprofile-instr-generate' \
    LDFLAGS_NODIST='-fprofile-instr-generate -fuse-ld=lld' AR=llvm-ar-22 \
    --without-computed-gotos --without-mimalloc --without-ensurepip --without-system-libmpdec \
    --disable-test-modules
make -j "$JOBS"
