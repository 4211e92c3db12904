#!/usr/bin/env bash
# Signs a release folder's SHA256SUMS with minisign.
#
#   deploy/release/sign.sh FOLDER VERSION BUILDER SECRET_KEY_FILE
#
# If MANYHANDS_RELEASE_KEY is set, the secret key must belong to it.
set -euo pipefail
list=$1/SHA256SUMS version=$2 builder=$3 secret=$4

# The commit's date, so that signing again gives the same bytes.
date=$(TZ=UTC git -C "$(dirname "$0")" log -1 --format=%cd --date=short-local)
trap 'rm -f "$list.unchecked"' EXIT
minisign -S -s "$secret" -m "$list" -x "$list.unchecked" \
    -t "Manyhands $version, built by $builder on $date"
if [ -n "${MANYHANDS_RELEASE_KEY:-}" ] &&
    ! minisign -Vq -P "$MANYHANDS_RELEASE_KEY" -m "$list" -x "$list.unchecked"; then
    echo "nothing was signed: the secret key does not belong to MANYHANDS_RELEASE_KEY" >&2
    exit 1
fi
mv "$list.unchecked" "$list.minisig"
