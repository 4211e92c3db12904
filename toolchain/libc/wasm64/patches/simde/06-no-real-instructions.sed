# We define macros such as __SSE2__ for programs. They must not select the real instructions.
s/\b__(MMX|SS+E|AVX|FMA|F16C|AES|PCLMUL|x86_64|amd64)/mh_&/g
