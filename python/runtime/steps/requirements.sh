#!/bin/bash
# Lists the Debian packages that are missing for the runtimes given as arguments.
set -euo pipefail

missing=()
tool() { command -v "$1" >/dev/null || missing+=("$2"); }
file() { [ -e "$1" ] || missing+=("$2"); }

tool clang-22 clang-22
tool wasm-ld-22 lld-22
tool llvm-profdata-22 llvm-22
tool curl curl
tool make make
tool patch patch
tool tclsh tcl
tool xz xz-utils
python3 -c 'import sys; sys.exit(sys.version_info < (3, 9))' 2>/dev/null || missing+=(python3)
if command -v clang-22 >/dev/null; then
    resources=$(clang-22 -print-resource-dir)
    file "$resources/lib/wasi/libclang_rt.builtins-wasm32.a" libclang-rt-22-dev-wasm32
    file "$resources/lib/linux/libclang_rt.profile-$(uname -m).a" libclang-rt-22-dev
    if [[ " $* " == *" numpy "* ]]; then
        tool ninja ninja-build
        file "$resources/../../wasm32-wasi/libc++.a" libc++-22-dev-wasm32
        file "$resources/../../wasm32-wasi/libc++abi.a" libc++abi-22-dev-wasm32
    fi
fi

if [ ${#missing[@]} -gt 0 ]; then
    echo "tools are missing; on Debian: apt install ${missing[*]}" >&2
    exit 1
fi
