#!/usr/bin/env bash
# Type-checks and lints the code for other systems. Nothing is linked or run.
#
#   deploy/check-systems.sh [TARGET...]        default: Windows and macOS
#
# worker/browser/build.sh lints the browser runtime while it builds it.
# rustup installs missing targets.
set -euo pipefail
cd "$(dirname "$0")/.."
. .ci/rust.sh

[ $# -gt 0 ] || set -- x86_64-pc-windows-msvc aarch64-apple-darwin
add_rust_targets "$@"
# `cargo clippy` sets these itself.
unset RUSTC_WORKSPACE_WRAPPER CLIPPY_ARGS
folder=${CARGO_TARGET_DIR:-$PWD/target}/systems

# Build scripts compile C for the target. Nothing is linked, so they get a compiler that does
# nothing, and an archiver that leaves an empty library where MSVC's must exist.
mkdir -p "$folder"
cat > "$folder/archiver" <<'SH'
#!/bin/sh
for word; do case $word in -out:*) : > "${word#-out:}" ;; esac; done
SH
chmod 755 "$folder/archiver"

for target; do
    name=${target//-/_}
    packages=(-p manyhands -p manyhands-launcher)
    [[ $target != wasm32-* ]] || packages=(-p manyhands-browser)
    env "CC_$name=true" "CXX_$name=true" "AR_$name=$folder/archiver" CARGO_FEATURE_PURE=1 \
        cargo clippy --quiet --locked --target "$target" --target-dir "$folder" "${packages[@]}" \
        -- -D warnings
    echo "$target: ok"
done
