#!/usr/bin/env bash
# Measures the share of donated CPU time that goes to guests (see volunteer/useful.rs).
set -euo pipefail
cd "$(dirname "$0")/../.."
[ -f examples/geng/geng.wasm ] || examples/geng/build.sh
cargo bench -q --workspace --bench volunteer -- useful
