#!/bin/sh
# Rebuilds the guest programs of the tests.
# Needs clang with a WASI libc, and `rustup target add wasm32-wasip1`.
set -eu
cd "$(dirname "$0")"
CLANG=${CLANG:-clang-22}
FLAGS="--target=wasm32-wasi -O2 -msimd128 -s"

$CLANG $FLAGS graphs.c -o graphs.wasm
$CLANG $FLAGS home.c -o home.wasm
$CLANG $FLAGS tour.c -o tour-c.wasm
$CLANG $FLAGS -mexec-model=reactor walk.c -o walk.wasm

# One program in both exception encodings. libc++ is not linked: its WASI build lacks exceptions.
THROWS="-lc++abi -x c++ -fwasm-exceptions -mllvm -wasm-enable-sjlj throws.cpp throws-runtime.cpp"
$CLANG $FLAGS $THROWS -mllvm -wasm-use-legacy-eh=false -o throws.wasm
$CLANG $FLAGS $THROWS -mllvm -wasm-use-legacy-eh=true -o throws-older.wasm

folder=$(mktemp -d)
trap 'rm -r "$folder"' EXIT
mkdir "$folder/src"
cp tour.rs "$folder/src/main.rs"
cat >"$folder/Cargo.toml" <<TOML
[package]
name = "tour"
edition = "2024"
[profile.release]
opt-level = "s"
lto = true
panic = "abort"
strip = true
codegen-units = 1
TOML
cd "$folder"
remap=--remap-path-prefix=$folder=.
for crates in "${CARGO_HOME:-$HOME/.cargo}"/registry/src/*; do
  remap="$remap --remap-path-prefix=$crates=/crates"
done
RUSTFLAGS="-C target-feature=+simd128 $remap" cargo build --release --target wasm32-wasip1
cd - >/dev/null
cp "$folder/target/wasm32-wasip1/release/tour.wasm" tour-rust.wasm
../../deploy/packages/notices.py test-guests >licences.txt
