/* `canonicalize_file_name`, in a separate file so that only its callers link file system code. */
#include <stdlib.h>

#include "../ours.h"

OURS char *canonicalize_file_name(const char *path) { return realpath(path, NULL); }
