#!/bin/bash
# Configures CPython for WASI.
. "$HERE/steps/common.sh"

source=$WORK/src/cpython
fresh "$WORK/cpython"
# With aligned access required, strings would be hashed with FNV instead of SipHash.
CONFIG_SITE=$source/Tools/wasm/config.site-wasm32-wasi ../src/cpython/configure \
    --host=wasm32-wasi --build="$("$source/config.guess")" --with-build-python="$HOST_PYTHON" \
    --with-pymalloc --without-mimalloc --without-computed-gotos --without-ensurepip \
    --without-system-libmpdec --without-pkg-config --disable-test-modules --disable-ipv6 \
    --with-tzpath= CC="$WASM_CC" AR=llvm-ar-22 OPT='-O3 -DNDEBUG' \
    CPPFLAGS="-I$PREFIX/include" LDFLAGS="-L$PREFIX/lib" ac_cv_aligned_required=no \
    ac_cv_func_dlopen=no ac_cv_lib_dl_dlopen=no
for module in zlib _bz2 _lzma _sqlite3 _decimal pyexpat; do
    grep -q "^$module " Modules/Setup.stdlib || { echo "configure left out $module" && exit 1; }
done

# What `make pybuilddir.txt` does, without linking an interpreter first.
_PYTHON_PROJECT_BASE=$PWD _PYTHON_HOST_PLATFORM=wasi-wasm32 \
    _PYTHON_SYSCONFIGDATA_NAME=_sysconfigdata__wasi_wasm32-wasi \
    "$HOST_PYTHON" -S -m sysconfig --generate-posix-vars
