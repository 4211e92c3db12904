#!/usr/bin/env bash
# Fails unless this checkout can be released under a tag, and there is a key to sign it for.
#
#   deploy/release/check-tag.sh TAG
set -euo pipefail
cd "$(dirname "$0")/../.."
tag=${1:?usage: check-tag.sh TAG}

fail() { echo "cannot release $tag: $1" >&2 && exit 1; }

# `manyhands update` knows no other form.
[[ $tag =~ ^v[0-9]+\.[0-9]+\.[0-9]+$ ]] || fail "a release's tag has the form v1.2.0"
for file in Cargo.toml python/pyproject.toml; do
    version=$(sed -n 's/^version = "\(.*\)"$/\1/p' "$file")
    [ "$tag" = "v$version" ] || fail "the version in $file is $version"
done
grep -qxF "## $version" CHANGELOG.md || fail "CHANGELOG.md has no section \"## $version\""
[[ ${MANYHANDS_RELEASE_KEY:-} =~ ^RW[A-Za-z0-9+/]{54}$ ]] ||
    fail "set MANYHANDS_RELEASE_KEY to the RW… line of the public key; see CONTRIBUTING.md"
