#!/bin/bash
# Links the step program of one runtime: link.sh plain|numpy.
. "$HERE/steps/common.sh"

fresh "$WORK/$1-program"
python=$WORK/cpython
extra=()
if [ "$1" = numpy ]; then
    libcxx=$(clang-22 -print-resource-dir)/../../wasm32-wasi
    extra=(-DWITH_NUMPY -I"$WORK/numpy" "$HERE/src/throw.c" "$WORK/numpy/libnumpy.a"
        "$libcxx/libc++.a" "$libcxx/libc++abi.a" -lc-printscan-long-double)
fi

# The stack comes first, so that an overflow traps instead of overwriting data. The linker only
# warns of a call with the wrong signature, which would trap.
$WASM_CC -O2 -DNDEBUG -Wall -Werror -mexec-model=reactor -o python.wasm \
    -I"$python" -I"$WORK/src/cpython/Include" "$HERE/src/main.c" \
    "$python/core.o" "$python/librest.a" "${extra[@]}" -L"$PREFIX/lib" -lz -lbz2 -llzma -lsqlite3 \
    -lwasi-emulated-signal -lwasi-emulated-getpid -lwasi-emulated-process-clocks --no-wasm-opt \
    -Wl,--stack-first,-z,stack-size=$((16 << 20)),--strip-debug,--compress-relocations \
    -Wl,--fatal-warnings

# A custom section that selects sparse polls: see toolchain/passes/src/resumable/marker.rs.
printf '\x00\x16\x14%s%s' manyhands.checkpoint 2 >>python.wasm
