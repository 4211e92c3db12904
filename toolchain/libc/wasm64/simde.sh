#!/usr/bin/env bash
# Installs SIMDe's emulation of x86 intrinsics, on which the headers of `include/x86` build.
#
#   simde.sh FOLDER
set -euo pipefail

# The intrinsics whose results differ from the hardware's, for NaNs, large counts and the like.
replaced='s(ll|rl|ra)i?_(pi..|si64)|sr[al]_epi..|cmpn[gl][et]_..|cmp_s[sd]|(min|max)_[ps]d|dp_p.'
replaced+='|cvtt?(p[sd]_e?pi[0-9]+|_ps2pi|s[sd]_si..)|extract_pi16|testnzc_si256'

archive=$("$(dirname "$0")/../../../deploy/sources/fetch.sh" simde)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
tar -xf "$archive" -C "$work" --strip-components=1
mkdir -p "$1/x86"
cp "$work/COPYING" "$1"
cd "$work/simde"
for header in *.h x86/{mmx,sse*,ssse3,avx,avx2}.h; do
    # The names get a prefix, because a program may include a SIMDe of its own. Macros such as
    # __SSE2__ must not select the real instructions. Vectors get GCC's types instead of `v128_t`,
    # so that operators and overloads work. The loop hints would only cause warnings.
    sed -E -e '/# *include +"/! s/(simde|SIMDE|HEDLEY)_/mh_&/g' \
        -e 's/\b__(MMX|SS+E|AVX|FMA|F16C|AES|PCLMUL|x86_64|amd64)/mh_&/g' \
        -e 's/mh_HEDLEY_PRAGMA\(clang loop vectorize\(enable\)\)//' \
        -e 's/typedef bool mh_/typedef int mh_/' \
        -e '/# *include +<(math|cmath|stdio|stdbool|stdatomic|wasm_simd128)\.?h?>/d' "$header" |
        sed -e '/^#elif defined(mh_SIMDE_WASM_SIMD128_NATIVE)$/ { N' \
            -e '/typedef v128_t mh_simde__m128/d' -e '}' |
        # In C89, a loop's variable belongs to the enclosing block, so each loop gets its own.
        awk '!end && /^ +for \(size_t .*\{$/ { end = $0; sub(/for.*/, "}", end); print "{" }
            { print } end && $0 == end { print "}"; end = "" }' >"$1/$header"
    # Our headers define these under the prefix `x86_`. Later headers of SIMDe then use them too.
    sed -nE "s/^simde_(mm(256)?_($replaced)) ?\(.*/\1/p" "$header" |
        awk '{ print "#undef mh_simde_" $1 "\n#define mh_simde_" $1 " x86_" $1 }' >>"$1/$header"
done
