#!/usr/bin/env bash
# Rebuilds web/runtime.wasm.gz and its notices. They are committed, so that building Manyhands needs
# no wasm32 target. Needs clang for zstd, and micromamba or the target (see .ci/rust.sh).
set -euo pipefail
cd "$(dirname "$0")/../.."
. .ci/cache.sh
. .ci/rust.sh

target=wasm32-unknown-unknown folder=${CARGO_TARGET_DIR:-target}/wasm
deploy/packages/notices.py "$target" >worker/browser/web/licences.txt
(
    use_cross_rust "$target"
    CC_wasm32_unknown_unknown=$(command -v clang-22 || command -v clang)
    AR_wasm32_unknown_unknown=$(command -v llvm-ar-22 || command -v llvm-ar)
    export CC_wasm32_unknown_unknown AR_wasm32_unknown_unknown
    # The runtime must not contain paths of this machine.
    export RUSTFLAGS="--remap-path-prefix=$PWD=."
    RUSTFLAGS+=" --remap-path-prefix=$(realpath -m "$folder")=target"
    RUSTFLAGS+=" --remap-path-prefix=$(rustc --print sysroot)=rust"
    for sources in "${CARGO_HOME:-$HOME/.cargo}"/registry/src/*; do
        RUSTFLAGS+=" --remap-path-prefix=$sources=crates"
    done
    cargo rustc --locked -p manyhands-browser --crate-type cdylib --profile browser \
        --target "$target" --target-dir "$folder"
)
gzip -9n <"$folder/$target/browser/manyhands_browser.wasm" >worker/browser/web/runtime.wasm.gz
.ci/built.sh record browser
