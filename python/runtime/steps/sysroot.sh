#!/bin/bash
# Unpacks a pinned wasi-libc, so that the result does not depend on the one that is installed.
. "$HERE/steps/common.sh"

package=$(fetch wasi-libc)
fresh "$WORK/sysroot"
llvm-ar-22 p "$package" data.tar.xz | tar -xJ --no-same-owner
