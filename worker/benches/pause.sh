#!/usr/bin/env bash
# Measures the delay from user input until all slots are paused (see volunteer/pause.rs).
#
#   worker/benches/pause.sh [TIMES]
set -euo pipefail
cd "$(dirname "$0")/../.."
cargo bench -q --workspace --bench volunteer -- pause "${1:-20}"
