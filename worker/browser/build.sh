#!/usr/bin/env bash
# Builds the browser runtime. Needs clang for zstd. rustup installs the target if it is missing.
#
#   build.sh               a quick build for the tests, linted by Clippy; prints its path
#   build.sh --release     the optimised, reproducible build; prints its path
#   build.sh --update      replaces the committed web/runtime.wasm.gz and its notices with that
#   build.sh --reproduce   fails unless the commit that last did so gives the committed bytes
#
# Only --update changes the checkout. README.md says when to use it.
set -euo pipefail
cd "$(dirname "$0")/../.."
. .ci/rust.sh

target=wasm32-unknown-unknown
folder=$(realpath -m "${CARGO_TARGET_DIR:-target}/wasm")
web=worker/browser/web

use_toolchain() {
    add_rust_targets "$target"
    CC_wasm32_unknown_unknown=$(command -v clang-22 || command -v clang) ||
        { echo "$0: clang is not installed" >&2 && exit 2; }
    AR_wasm32_unknown_unknown=$(command -v llvm-ar-22 || command -v llvm-ar) ||
        { echo "$0: llvm-ar is not installed" >&2 && exit 2; }
    export CC_wasm32_unknown_unknown AR_wasm32_unknown_unknown
}

# compile PROFILE GZIP_LEVEL: prints the path of the compressed runtime.
compile() {
    local built=$folder/$target/$1
    cargo rustc --locked -p manyhands-browser --crate-type cdylib --profile "$1" \
        --target "$target" --target-dir "$folder" >&2
    # Tests may be reading the previous file.
    gzip -n "-$2" <"$built/manyhands_browser.wasm" >"$built/runtime.$$"
    mv "$built/runtime.$$" "$built/runtime.wasm.gz"
    echo "$built/runtime.wasm.gz"
}

# No flag names the checkout, so all checkouts share the compiled dependencies.
build_for_tests() {
    use_toolchain
    export RUSTC_WORKSPACE_WRAPPER=clippy-driver CLIPPY_ARGS=-Dwarnings__CLIPPY_HACKERY__
    compile browser-test 1
}

build_release() {
    use_pinned_rust
    use_toolchain
    # The runtime must not contain paths of this machine.
    export RUSTFLAGS="--remap-path-prefix=$PWD=. --remap-path-prefix=$folder=target"
    RUSTFLAGS+=" --remap-path-prefix=$(rustc --print sysroot)=rust"
    for sources in "${CARGO_HOME:-$HOME/.cargo}"/registry/src/*; do
        RUSTFLAGS+=" --remap-path-prefix=$sources=crates"
    done
    compile browser 9
}

update() {
    local runtime notices
    runtime=$(build_release)
    notices=$(deploy/packages/notices.py "$target")
    cp "$runtime" "$web/runtime.wasm.gz"
    printf '%s\n' "$notices" >"$web/licences.txt"
    .ci/built.sh record browser
}

reproduce() {
    local commit clone=$folder/source
    if [ "$(git rev-parse --is-shallow-repository)" = true ]; then
        echo "$0: --reproduce needs the history: run 'git fetch --unshallow'" >&2
        exit 2
    fi
    commit=$(git log -1 --format=%H -- worker/browser/runtime.sha256)
    rm -rf "$clone"
    git clone --quiet --shared --no-checkout . "$clone"
    git -C "$clone" checkout --quiet --detach "$commit"
    CARGO_TARGET_DIR=$folder/reproduced "$clone/worker/browser/build.sh" --update
    cmp {.,"$clone"}/"$web/runtime.wasm.gz" ||
        { echo "$0: the sources of $commit give another runtime" >&2 && exit 1; }
    rm -rf "$clone"
    echo "the sources of $commit give the committed runtime"
}

case $* in
'') build_for_tests ;;
--release) build_release ;;
--update) update ;;
--reproduce) reproduce ;;
*) echo "usage: $0 [--release | --update | --reproduce]" >&2 && exit 2 ;;
esac
