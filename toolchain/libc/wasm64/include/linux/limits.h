/* The kernel's header, which programs include for PATH_MAX and NAME_MAX. */
#include <limits.h>
#ifndef PATH_MAX
#define PATH_MAX 4096
#define NAME_MAX 255
#endif
