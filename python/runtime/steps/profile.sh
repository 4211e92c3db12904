#!/bin/bash
# Records the profile for profile-guided optimisation: an instrumented native CPython runs tests of
# its own suite.
. "$HERE/steps/common.sh"

fresh "$WORK/profile"
export LLVM_PROFILE_FILE=/dev/null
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

tests=(binop bisect cmath collections complex dataclasses datetime decimal difflib float fractions
    fstring functools generators heapq int itertools json list long math operator pickle pprint
    random re set sort statistics str struct tuple)
# A failing test still records a profile, and is irrelevant to the cross build.
LLVM_PROFILE_FILE=$PWD/%m.profraw ./python -m test --pgo --randseed 1 "${tests[@]/#/test_}" || true
llvm-profdata-22 merge -o python.profdata ./*.profraw
