/* <ftw.h> with `ftw`, of which wasi-libc has only the successor. */
#include_next <ftw.h>
#ifdef __cplusplus
extern "C"
#endif
int ftw(const char *, int (*)(const char *, const struct stat *, int), int);
