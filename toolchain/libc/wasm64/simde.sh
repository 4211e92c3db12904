#!/usr/bin/env bash
# Installs SIMDe's emulation of x86 intrinsics, on which the headers of `include/x86` build.
#
#   simde.sh FOLDER
set -euo pipefail
sed --version >/dev/null 2>&1 || { echo "this needs GNU sed" >&2 && exit 2; }

# The intrinsics whose results differ from the hardware's, for NaNs, large counts and the like.
replaced='s(ll|rl|ra)i?_(e?pi..|si64)|cmpn[gl][et]_..|cmp_s[sd]|(min|max)_[ps]d|dp_p.'
replaced+='|cvtt?(p[sd]_e?pi[0-9]+|_ps2pi|s[sd]_si..)|extract_pi16|testnzc_si256'

# The macros that would evaluate their one or two vectors more than once.
unary='_mm_(b?srli_si128|permute_p.)|_mm256_(s[lr]li_si256|shuffle(_epi32|hi_epi16|lo_epi16))'
binary='_mm256_(alignr_epi8|blend_\w+|mpsadbw_epu8|shuffle_p.)'

# GCC's intrinsics are functions: their arguments convert implicitly, and may contain commas. So a
# macro that only forwards its arguments becomes a plain name, and the others cast without a check.
as_functions() {
    sed -E -e 's/(define mh_SIMDE_CHECKED_\w+\(to, from, value\)) .*/\1 ((to) (value))/' \
        -e 's/\bint64_t(\*? mem_addr)/long long\1/; s/\bint8_t(\*? mem_addr)/char\1/' \
        -e 's/([( ])imm8( [-+*&|<>])/\1(imm8)\2/g' \
        -e '/^ *# *define (mh_simde)?_m+[0-9]*_\w+\(/! b' \
        -e '/^ *# *define _.*\\$/ { N; s/ *\\\n */ / }' \
        -e 's/\w+_CAST\([^()]*, (mem_addr|\(mem_addr\))\)/mem_addr/' \
        -e 's/([(,] ?)\((\w+)\)([,)])/\1\2\3/g; s//\1\2\3/g' \
        -e 's/(define \w+)\(([^()]*)\) +\(?(mh_simde\w+) ?\(\2\)\)? *$/\1 \3/' \
        -e "s/(define ($unary)) (\w+)$/\1(a, n) X86_UNARY(\6, a, n)/" \
        -e "s/(define ($binary)) (\w+)$/\1(a, b, n) X86_BINARY(\4, a, b, n)/"
}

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
            -e '/typedef v128_t mh_simde__m128/d' -e '}' | as_functions |
        # In C89, a loop's variable belongs to the enclosing block, so each loop gets its own.
        awk '!end && /^ +for \(size_t .*\{$/ { end = $0; sub(/for.*/, "}", end); print "{" }
            { print } end && $0 == end { print "}"; end = "" }' >"$1/$header"
    # Our headers define these under the prefix `x86_`. Later headers of SIMDe then use them too.
    sed -nE "s/^simde_(mm(256)?_($replaced)) ?\(.*/\1/p" "$header" |
        awk '{ print "#undef mh_simde_" $1 "\n#define mh_simde_" $1 " x86_" $1 }' >>"$1/$header"
done
