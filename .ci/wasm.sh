#!/usr/bin/env bash
# Checks that the core and the wire format compile for wasm32, as a browser worker needs.
#
# Uses the installed Rust if it has the target (`rustup target add wasm32-unknown-unknown`).
# Otherwise micromamba installs conda-forge's compiler and standard library under target/.
set -euo pipefail
cd "$(dirname "$0")/.."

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

# The wrapper may belong to another compiler. Optimising the build scripts would only take time.
RUSTC_WORKSPACE_WRAPPER='' RUSTFLAGS=-Dwarnings \
    cargo check --locked --target "$target" --target-dir target/wasm \
    --config 'profile.dev.package."*".opt-level=0' \
    --no-default-features -p manyhands-core -p manyhands-proto
