/* <sys/types.h> with glibc's extensions. */
#include_next <sys/types.h>
#if defined(_GNU_SOURCE) && !defined(loff_t)
#define loff_t off_t
#endif
