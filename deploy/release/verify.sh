#!/usr/bin/env bash
# Prints the version of a release folder, if it has exactly the files that MANYHANDS_RELEASE_KEY
# has signed.
#
#   deploy/release/verify.sh FOLDER
set -euo pipefail
key=${MANYHANDS_RELEASE_KEY:?must be the public key of the release}
cd "$1"

fail() { echo "refusing the release in $PWD: $1" >&2 && exit 1; }

comment=$(minisign -VQ -P "$key" -m SHA256SUMS) || fail "it is not signed with the release key"
sha256sum --check --quiet --strict SHA256SUMS >&2 || fail "files are missing or altered"
unlisted=$(find . -mindepth 1 -printf '%P\n' |
    grep -vxFf <(cut -d ' ' -f 3- SHA256SUMS && printf '%s\n' SHA256SUMS{,.minisig}) || true)
[ -z "$unlisted" ] || fail "SHA256SUMS does not list $unlisted"
[[ $comment =~ ^Manyhands\ ([0-9.]+), ]] || fail "its signature names no version"
echo "${BASH_REMATCH[1]}"
