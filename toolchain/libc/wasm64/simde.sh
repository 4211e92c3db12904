#!/usr/bin/env bash
# Installs SIMDe's emulation of x86 intrinsics, on which the headers of `include/x86` build.
#
#   simde.sh FOLDER
set -euo pipefail
sed --version >/dev/null 2>&1 || { echo "this needs GNU sed" >&2 && exit 2; }

# The intrinsics whose results differ from the hardware's, for NaNs, large counts and the like.
replaced='s(ll|rl|ra)i?_(e?pi..|si64)|cmpn[gl][et]_..|cmp_s[sd]|(min|max)_[ps]d|dp_p.'
replaced+='|cvtt?(p[sd]_e?pi[0-9]+|_ps2pi|s[sd]_si..)|extract_pi16|testnzc_si256'

here=$(cd "$(dirname "$0")" && pwd)
archive=$("$here/../../../deploy/sources/fetch.sh" simde)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
tar -xf "$archive" -C "$work" --strip-components=1
mkdir -p "$1/x86"
cp "$work"/simde/*.h "$work/COPYING" "$1"
cp "$work"/simde/x86/{mmx,sse*,ssse3,avx,avx2}.h "$1/x86"
"$here/patches/apply.sh" simde "$1"

# Our headers define the replaced ones under the prefix `x86_`. SIMDe's later headers use them too.
for header in "$1"/x86/*.h; do
    sed -nE "s/^simde_(mm(256)?_($replaced)) ?\(.*/\1/p" "$work/simde/x86/${header##*/}" |
        awk '{ print "#undef mh_simde_" $1 "\n#define mh_simde_" $1 " x86_" $1 }' >>"$header"
done
