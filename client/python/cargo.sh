#!/usr/bin/env bash
# Stands for cargo where pip builds the package to test it. Alone, the package's crates have other features than in the workspace,
# and most libraries would be compiled again: this builds the workspace, which has the same files and is there already.
set -euo pipefail

case "$1" in
build | rustc)
    cd "$(dirname "$0")/../.."
    exec cargo build --locked --workspace --lib --bins --examples --message-format=json-render-diagnostics
    ;;
*)
    exec cargo "$@"
    ;;
esac
