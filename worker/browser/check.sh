#!/usr/bin/env bash
# Lints the scripts, and tests the committed runtime in Chromium and Firefox against native workers.
#
#   check.sh [ARGUMENTS OF NODE --test]
#   check.sh --short                       without the corpus and the test of a long unit
#
# Needs node, npm, chromium, firefox-esr, nginx and openssl, and the binaries that
# `cargo test --workspace` builds. Set MANYHANDS and TWIN to use other binaries, and WORKER for a
# native worker of another release. If MANYHANDS_RUNTIMES is set, a Python call is tested too.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
target=$(realpath -m "${CARGO_TARGET_DIR:-$here/../../target}")
export MANYHANDS=${MANYHANDS:-$target/debug/manyhands} TWIN=${TWIN:-$target/debug/manyhands-twin}
export REPOSITORY=$here/../..

# A copy keeps node_modules out of the source tree.
mkdir -p "$target/browser"
cd "$target/browser"
rm -rf web tests
cp -r "$here"/{web,tests,package.json,eslint.config.js} .
npm install --silent --no-package-lock --no-audit --no-fund --ignore-scripts
npx eslint .
npx tsc --allowJs --checkJs --strict --noEmit --target es2023 --module es2022 \
    --typeRoots none web/*.js
if [ "${1:-}" = --short ]; then
    export SHORT=1
    set -- tests/{grid,released,volunteer}.test.js
fi
(($# > 0)) || set -- tests/*.test.js
exec node --test --test-reporter=spec --test-concurrency=1 "$@"
