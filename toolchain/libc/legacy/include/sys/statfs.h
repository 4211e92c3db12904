/* An alias of <sys/vfs.h>. */
#include <sys/vfs.h>
