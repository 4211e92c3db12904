#!/usr/bin/env bash
# Ties the committed WebAssembly binaries to their sources, by digest.
#
#   .ci/built.sh check                   fails if a binary was edited, or a guest program is older
#                                        than its inputs
#   .ci/built.sh release                 also fails if the browser runtime is older than its inputs
#   .ci/built.sh record browser|tasks    for the build scripts, after a build
#
# `.ci/full rebuild` builds the binaries again and compares their bytes.
set -euo pipefail
shopt -s inherit_errexit
cd -P "$(dirname "$0")/.."

declare -A stamps=([browser]=worker/browser/runtime.sha256 [tasks]=tasks/wasm/SHA256SUMS)
declare -A builders=([browser]=worker/browser/build.sh [tasks]=tasks/build.sh)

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

inputs() {
    case $1 in
    browser) browser_inputs ;;
    tasks) digests tasks .ci/rust.sh | grep -vE '  tasks/wasm/' ;;
    esac
}

outputs() {
    case $1 in
    browser) sha256sum worker/browser/web/{runtime.wasm.gz,licences.txt} ;;
    tasks) digests tasks/wasm ;;
    esac
}

# A stamp has this line, and then the digests of the outputs.
inputs_line() {
    local text
    text=$(inputs "$1")
    echo "$(sha256sum <<<"$text" | cut -d ' ' -f 1)  inputs"
}

status=0
fail() {
    echo "the binaries in ${stamps[$1]} $2: run ${builders[$1]} --update" >&2
    status=1
}

check_outputs() {
    local text
    text=$(outputs "$1")
    diff <(tail -n +2 "${stamps[$1]}") - <<<"$text" || fail "$1" "were edited"
}

check_inputs() {
    local line
    line=$(inputs_line "$1")
    [ "$line" = "$(head -n 1 "${stamps[$1]}")" ] || fail "$1" "are older than their sources"
}

case ${1:-} in
record)
    : "${2:?name the binaries: browser or tasks}"
    text=$(inputs_line "$2"; outputs "$2")
    echo "$text" >"${stamps[$2]}"
    ;;
check | release)
    check_outputs tasks
    check_inputs tasks
    check_outputs browser
    [ "$1" = check ] || check_inputs browser
    exit "$status"
    ;;
*) echo "usage: $0 check | release | record browser|tasks" >&2 && exit 2 ;;
esac
