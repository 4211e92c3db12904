#!/bin/bash
# Configures CPython as for 64-bit Linux without processes, and installs its headers.
. "$HERE/steps/common.sh"

source=$WORK/src/cpython
fresh "$WORK/cpython"
for function in fork forkpty vfork execv fexecve system posix_spawn{,p} login_tty sigaltstack; do
    export "ac_cv_func_$function=no"
done
for module in _interp{channels,queues,reters} _multiprocessing _posix{shmem,subprocess} syslog; do
    export "py_cv_module_$module=n/a"
done
# With aligned access required, strings would be hashed with FNV instead of SipHash.
cross ../src/cpython/configure --host=wasm64-unknown-linux-gnu --build="$("$source/config.guess")" \
    --with-build-python="$WORK/tools/bin/python" --with-pymalloc --without-mimalloc \
    --without-computed-gotos --without-ensurepip --without-system-libmpdec --without-pkg-config \
    --disable-test-modules --disable-ipv6 --with-tzpath= OPT='-O3 -DNDEBUG' \
    CFLAGS='-U__wasi__ -fno-lto' CPPFLAGS="-I$PREFIX/include" LDFLAGS="-L$PREFIX/lib" \
    ac_cv_aligned_required=no ac_cv_buggy_getaddrinfo=no \
    ac_cv_file__dev_pt{c,mx}=no ac_cv_header_sys_xattr_h=no ac_cv_lib_{bsd,util}_forkpty=no
for module in zlib _bz2 _lzma _sqlite3 _decimal pyexpat; do
    grep -q "^$module " Modules/Setup.stdlib || { echo "configure left out $module" && exit 1; }
done
echo _ctypes _ctypes/{_ctypes,callbacks,callproc,cfield,stgdict}.c "-I$HERE/src" \
    >Modules/Setup.local
# Libraries know that this platform has no processes or threads.
sed -i 's/^MACHDEP=.*/MACHDEP=wasi/' Makefile.pre
make Makefile

# What `make pybuilddir.txt` does, without linking an interpreter first.
_PYTHON_PROJECT_BASE=$PWD _PYTHON_HOST_PLATFORM=wasi-wasm64 \
    _PYTHON_SYSCONFIGDATA_NAME=_sysconfigdata__wasi_wasm64-wasip1 \
    python -S -m sysconfig --generate-posix-vars

fresh "$SDK/include"
cp -r "$source/Include/." "$WORK/cpython/pyconfig.h" .
