# These macros would evaluate their vectors more than once.
s/(define _mm_(b?srli_si128|permute_p.)) (\w+)$/\1(a, n) X86_UNARY(\3, a, n)/
s/(define _mm256_(s[lr]li_si256|shuffle(_|hi_|lo_)epi(32|16))) (\w+)$/\1(a, n) X86_UNARY(\5, a, n)/
s/(define _mm256_(alignr_epi8|blend_\w+)) (\w+)$/\1(a, b, n) X86_BINARY(\3, a, b, n)/
s/(define _mm256_(mpsadbw_epu8|shuffle_p.)) (\w+)$/\1(a, b, n) X86_BINARY(\3, a, b, n)/
