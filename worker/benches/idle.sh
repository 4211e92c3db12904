#!/usr/bin/env bash
# Measures the CPU and memory use of an idle worker and a paused worker (see volunteer/idle.rs).
#
#   worker/benches/idle.sh [SECONDS]
set -euo pipefail
cd "$(dirname "$0")/../.."
cargo bench -q --workspace --bench volunteer -- idle "${1:-120}"
