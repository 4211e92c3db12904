/* In a file of its own, so that only its callers link the file system's code. */
#include <stdlib.h>

#include "../ours.h"

OURS char *canonicalize_file_name(const char *path) { return realpath(path, NULL); }
