#!/usr/bin/env bash
# Checks that the browser worker, with the core and the wire format, compiles for wasm32.
set -euo pipefail
cd "$(dirname "$0")/.."
. .ci/wasm-target.sh

# Optimising the build scripts would only take time.
RUSTFLAGS=-Dwarnings cargo check --locked --target "$target" --target-dir target/wasm \
    --config 'profile.dev.package."*".opt-level=0' -p manyhands-browser
