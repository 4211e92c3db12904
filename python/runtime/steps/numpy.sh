#!/bin/bash
# Cross-compiles NumPy's extension modules into one static library, and collects its Python files.
. "$HERE/steps/common.sh"

unpack_wheel cython
unpack numpy
fresh "$WORK/numpy"
mkdir bin

# Meson queries this interpreter about the target, and runs NumPy's code generators with it.
cat >bin/target-python <<EOF
#!/bin/sh
export _PYTHON_PROJECT_BASE=$WORK/cpython _PYTHON_HOST_PLATFORM=wasi-wasm32
export _PYTHON_SYSCONFIGDATA_NAME=_sysconfigdata__wasi_wasm32-wasi
export PYTHONPATH=$WORK/cpython/$(cat "$WORK/cpython/pybuilddir.txt")
PYTHONPATH=\$PYTHONPATH:$WORK/host/$(cat "$WORK/host/pybuilddir.txt")
exec $HOST_PYTHON "\$@"
EOF
cat >bin/cython <<EOF
#!/bin/sh
PYTHONPATH=$WORK/src/cython exec python3 -m cython "\$@"
EOF
# Meson requests position-independent code, which a static link does not need. The errors guard
# the patches: npy_intp is not Py_ssize_t here.
flags="-fno-pic -D_WASI_EMULATED_SIGNAL -D_WASI_EMULATED_PROCESS_CLOCKS"
flags+=" -Werror=incompatible-pointer-types -Werror=incompatible-function-pointer-types"
libcxx=$(clang-22 -print-resource-dir)/../../../include/wasm32-wasi/c++/v1
cat >bin/target-cc <<EOF
#!/bin/sh
exec $WASM_CC "\$@" $flags
EOF
cat >bin/target-c++ <<EOF
#!/bin/sh
exec clang++-22 $TARGET -nostdinc++ -isystem $libcxx -nostdlib++ "\$@" $flags
EOF
chmod +x bin/*
export PATH=$PWD/bin:$PATH

cat >cross.ini <<EOF
[binaries]
c = 'target-cc'
cpp = 'target-c++'
ar = 'llvm-ar-22'
python = '$PWD/bin/target-python'

[host_machine]
system = 'wasi'
cpu_family = 'wasm32'
cpu = 'wasm32'
endian = 'little'

[properties]
longdouble_format = 'IEEE_QUAD_LE'
needs_exe_wrapper = true
EOF

python3 ../src/numpy/vendored-meson/meson/meson.py setup build ../src/numpy --cross-file cross.ini \
    -Dbuildtype=release -Dblas=none -Dlapack=none -Ddisable-threading=true \
    -Ddisable-highway=true -Dcpu-baseline=none -Dcpu-dispatch=none
python3 "$HERE/numpy_parts.py" --jobs "$JOBS"
