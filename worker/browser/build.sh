#!/usr/bin/env bash
# Rebuilds web/runtime.wasm.gz. It is committed, so that building Manyhands needs no wasm32 target.
# Needs clang for zstd, and the target or micromamba (see .ci/wasm-target.sh).
set -euo pipefail
cd "$(dirname "$0")/../.."
. .ci/wasm-target.sh

# The runtime must not contain paths of this machine.
export RUSTFLAGS="--remap-path-prefix=$PWD=."
RUSTFLAGS+=" --remap-path-prefix=$("${RUSTC:-rustc}" --print sysroot)=rust"
for sources in "${CARGO_HOME:-$HOME/.cargo}"/registry/src/*; do
    RUSTFLAGS+=" --remap-path-prefix=$sources=crates"
done
cargo rustc --locked -p manyhands-browser --crate-type cdylib --profile browser \
    --target "$target" --target-dir target/wasm
gzip -9n <"target/wasm/$target/browser/manyhands_browser.wasm" >worker/browser/web/runtime.wasm.gz
