/* String functions that some C libraries lack. Ours has them. */
#ifndef MANYHANDS_BOINC_STR_REPLACE_H
#define MANYHANDS_BOINC_STR_REPLACE_H
#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "linkage.h"

BOINC_BEGIN_C
size_t strlcpy(char *to, const char *from, size_t size);
size_t strlcat(char *to, const char *from, size_t size);
BOINC_END_C
#endif
