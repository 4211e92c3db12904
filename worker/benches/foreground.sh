#!/usr/bin/env bash
# Measures how much a worker, `nice 19` loops and the BOINC client slow down the owner's programs
# (see volunteer/foreground.rs). Needs an idle machine for two minutes per round. BOINC is skipped
# unless `boinc` is in PATH (Debian: boinc-client); its service must be stopped or have no work.
#
# NEIGHBOUR is foreground, always, nice19, nice19_session, boinc or boinc_this_session.
#
#   worker/benches/foreground.sh [ROUNDS [NEIGHBOUR...]]
set -euo pipefail
cd "$(dirname "$0")/../.."
cargo bench -q --workspace --bench volunteer -- foreground "${@:-3}"
