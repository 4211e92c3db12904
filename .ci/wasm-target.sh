# shellcheck shell=bash
# Sourced in the repository's root: sets up cargo to compile for `$target`, wasm32.
#
# Uses the installed Rust if it has the target (`rustup target add wasm32-unknown-unknown`).
# Otherwise micromamba installs conda-forge's compiler and standard library under target/.

target=wasm32-unknown-unknown
version=1.96.0

if [ ! -d "$(rustc --print sysroot)/lib/rustlib/$target" ]; then
    sysroot=$PWD/target/rust-$version
    if [ ! -d "$sysroot/lib/rustlib/$target" ]; then
        command -v micromamba >/dev/null ||
            { echo "missing: run 'rustup target add $target', or install micromamba" >&2; exit 2; }
        host=$(rustc -vV | sed -n 's/^host: //p')
        # Without dependencies: the system's C compiler links the build scripts.
        micromamba create -q -y -p "$sysroot" -c conda-forge --override-channels --no-deps \
            "rust=$version" "rust-std-$host=$version" "rust-std-$target=$version"
    fi
    export RUSTC=$sysroot/bin/rustc
fi

# The wrapper may belong to another compiler.
export RUSTC_WORKSPACE_WRAPPER=''
CC_wasm32_unknown_unknown=$(command -v clang-22 || command -v clang)
AR_wasm32_unknown_unknown=$(command -v llvm-ar-22 || command -v llvm-ar)
export CC_wasm32_unknown_unknown AR_wasm32_unknown_unknown
