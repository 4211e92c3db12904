#!/usr/bin/env bash
# Ties the committed WebAssembly binaries to their sources, by digest.
#
#   .ci/built.sh check                   fails if a binary is older than its inputs, or was edited
#   .ci/built.sh record browser|tasks    for the build scripts, after a build
#
# `.ci/full rebuild` builds the binaries again and compares their bytes.
set -euo pipefail
shopt -s inherit_errexit
cd -P "$(dirname "$0")/.."

declare -A stamps=([browser]=worker/browser/runtime.sha256 [tasks]=tasks/wasm/SHA256SUMS)
declare -A builders=([browser]=worker/browser/build.sh [tasks]='tasks/build.sh --update')

# Prints the digests of the files at these paths, without documents and tests.
digests() {
    git ls-files -z --cached --others --exclude-standard -- "$@" |
        grep -zvE '\.md$|/tests\.rs$|/tests/|/SHA256SUMS$' | LC_ALL=C sort -zu |
        while read -rd '' file; do [ ! -f "$file" ] || printf '%s\0' "$file"; done |
        xargs -0 sha256sum
}

browser_inputs() {
    local tree crate paths=(worker/browser/build.sh .ci/rust.sh)
    tree=$(cargo tree --locked -p manyhands-browser --target wasm32-unknown-unknown \
        --edges normal,no-proc-macro --prefix none --format '{p} {f}' --no-dedupe)
    while read -r crate; do
        paths+=("$crate"/{Cargo.toml,build.rs,src,proto})
    done < <(sed -n "s|.* ($PWD/\([^)]*\)).*|\1|p" <<<"$tree" | sort -u)
    # shellcheck disable=SC2001
    sed 's| (/[^)]*)||' <<<"$tree" | LC_ALL=C sort -u
    sed -nE '/^\[profile\.(release|browser)[].]/,/^$/p' Cargo.toml | grep -v '^#'
    digests "${paths[@]}"
}

stamp() {
    local inputs outputs
    case $1 in
    browser)
        inputs=$(browser_inputs)
        outputs=$(sha256sum worker/browser/web/{runtime.wasm.gz,licences.txt})
        ;;
    tasks)
        inputs=$(digests tasks | grep -vE '  tasks/wasm/')
        outputs=$(digests tasks/wasm)
        ;;
    esac
    printf '%s  inputs\n%s\n' "$(sha256sum <<<"$inputs" | cut -d ' ' -f 1)" "$outputs"
}

case ${1:-} in
record)
    text=$(stamp "$2")
    echo "$text" >"${stamps[$2]}"
    ;;
check)
    status=0
    for name in "${!stamps[@]}"; do
        text=$(stamp "$name")
        diff "${stamps[$name]}" - <<<"$text" && continue
        echo "the binaries in ${stamps[$name]} are out of date: run ${builders[$name]}" >&2
        status=1
    done
    exit "$status"
    ;;
*) echo "usage: $0 check | record browser|tasks" >&2 && exit 2 ;;
esac
