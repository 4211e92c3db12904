/* musl accepts any locale name, but always formats and collates as in the C locale. */
#include <locale.h>
#include <string.h>

#include "../ours.h"

char *__real_setlocale(int, const char *);

static int is_c_locale(const char *name) {
    return strcmp(name, "POSIX") == 0 || (name[0] == 'C' && strchr(".;", name[1]) != NULL);
}

OURS char *__wrap_setlocale(int category, const char *name) {
    char *result = __real_setlocale(category, name);
    if (name != NULL && result != NULL && category != LC_CTYPE && !is_c_locale(result)) {
        STUB("setlocale: numbers, dates and sorting still follow the C locale");
    }
    return result;
}
