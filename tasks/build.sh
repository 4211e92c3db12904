#!/usr/bin/env bash
# Builds every guest program in this folder into wasm/ and checks the digests.
#
#   tasks/build.sh            build, and fail if a module differs from wasm/DIGESTS
#   tasks/build.sh --update   build, and write wasm/DIGESTS, SHA256SUMS and licences.txt
#
# Needs rustup, which installs the pinned Rust. C programs need clang with wasi-libc, and are not
# rebuilt without it.
set -eu

tasks=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
target=wasm32-wasip1
cd "$tasks"
. ../.ci/rust.sh
mkdir -p wasm

say() { printf '%s\n' "$*"; }
die() { printf 'build.sh: %s\n' "$*" >&2; exit 1; }

# Keeps paths of the build machine out of the modules.
rust_flags() {
    printf '%s ' "-C target-feature=+simd128" "--remap-path-prefix=$tasks=/tasks"
    # Each registry or mirror has its own folder, whose name must not affect the modules.
    for crates in "${CARGO_HOME:-$HOME/.cargo}"/registry/src/*; do
        printf '%s ' "--remap-path-prefix=$crates=/crates"
    done
}

cargo_build() {
    RUSTFLAGS=$(rust_flags) cargo build --release --locked --target "$target" "$@"
}

build_rust() {
    say "building the Rust programs"
    cargo fetch --quiet --locked
    # Step programs are libraries, commands are binaries: one invocation each.
    cargo_build --lib -p mersenne
    cargo_build --bin dedoppler -p dedoppler
    cargo_build --bin fold -p fold
    cargo_build --bins -p kernels
    kernels=$(cd kernels/src/bin && printf '%s ' *.rs | sed 's/\.rs / /g')
    for name in mersenne dedoppler fold $kernels; do
        install -m 644 "${CARGO_TARGET_DIR:-target}/$target/release/$name.wasm" "wasm/$name.wasm"
    done
}

build_c() {
    clang=${WASI_CLANG:-clang-22}
    if ! command -v "$clang" >/dev/null; then
        say "$clang not found: skipping the C example (set WASI_CLANG to use another compiler)"
        return
    fi
    say "building the C example"
    "$clang" --target=wasm32-wasi -O2 -msimd128 -mexec-model=reactor -Wall -Wextra -Wno-deprecated \
        -Wl,--strip-all -o wasm/c-example.wasm c/example.c
    chmod 644 wasm/c-example.wasm
}

# Prints BLAKE3 digests in the format of b3sum: digest, two spaces, name.
digests() {
    (cd wasm && b3sum -- *.wasm) || die 'b3sum is needed: `cargo install b3sum`'
}

check_digests() {
    digests >wasm/DIGESTS.new || { rm -f wasm/DIGESTS.new; exit 1; }
    if [ "$1" = --update ]; then
        mv wasm/DIGESTS.new wasm/DIGESTS
        say "wrote wasm/DIGESTS:"
        cat wasm/DIGESTS
    elif cmp -s wasm/DIGESTS.new wasm/DIGESTS; then
        rm wasm/DIGESTS.new
        say "all modules match wasm/DIGESTS"
    else
        diff wasm/DIGESTS wasm/DIGESTS.new || true
        rm wasm/DIGESTS.new
        die 'modules differ from wasm/DIGESTS: check the toolchain, or run with --update'
    fi
}

use_pinned_rust
add_rust_targets "$target"
build_rust
build_c
check_digests "${1:---check}"
if [ "${1:-}" = --update ]; then
    ../deploy/packages/notices.py "$target" >wasm/licences.txt
    ../.ci/built.sh record tasks
fi
