/* As in glibc, this header selects POSIX's `basename` instead of the one of <string.h>. */
#undef basename
#define basename __xpg_basename
#include_next <libgen.h>
