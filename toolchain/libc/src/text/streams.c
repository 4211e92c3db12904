/* Uses of a stream that C leaves undefined, that work with glibc, and that lose data with musl. */
#include <stdio.h>
#include <stdio_ext.h>

#include "../ours.h"

int __real_fflush(FILE *);
int __real___towrite(FILE *);
LOADS_REAL(fflush);

static int has_unread_input(FILE *stream) { return stream != NULL && __freadahead(stream) > 0; }

/* `fflush(stdin)` keeps the buffered input if the stream cannot seek back to it. */
OURS int __wrap_fflush(FILE *stream) {
    int error = errno;
    if (has_unread_input(stream) && ftello(stream) < 0) return errno = error, 0;
    return __real_fflush(stream);
}

/* musl calls this when a stream starts to write. Without a seek after reading, it would write at
 * the end of what it has buffered, not of what the program has read. */
int __wrap___towrite(FILE *stream) {
    if (has_unread_input(stream) && __fwritable(stream)) __real_fflush(stream);
    return __real___towrite(stream);
}
