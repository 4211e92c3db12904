# Pointers have the types that GCC's intrinsics take.
s/\bint64_t(\*? mem_addr)/long long\1/
s/\bint8_t(\*? mem_addr)/char\1/
