#!/bin/bash
# Lists the Debian packages that are missing.
set -euo pipefail

missing=()
tool() { command -v "$1" >/dev/null || missing+=("${2:-$1}"); }

for name in clang-22 cmake curl flang-22 make patch pkg-config python3.13 unzip; do
    tool "$name"
done
tool wasm-ld-22 lld-22
tool llvm-profdata-22 llvm-22
tool tclsh tcl
tool xz xz-utils
resources=$(clang-22 -print-resource-dir 2>/dev/null || true)
[ -e "$resources/lib/linux/libclang_rt.profile-$(uname -m).a" ] || missing+=(libclang-rt-22-dev)

if [ ${#missing[@]} -gt 0 ]; then
    echo "tools are missing; on Debian 13: apt install ${missing[*]}" >&2
    exit 1
fi
if ! command -v "$MANYHANDS" >/dev/null; then
    echo "cannot find $MANYHANDS; install it, or set MANYHANDS to its path" >&2
    exit 1
fi
