/* <ftw.h> with `ftw`; wasi-libc has only `nftw`. */
#include_next <ftw.h>
#ifdef __cplusplus
extern "C"
#endif
int ftw(const char *, int (*)(const char *, const struct stat *, int), int);
