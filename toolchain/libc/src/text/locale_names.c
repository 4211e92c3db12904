/* Checks the name of a new locale, as in `std::locale("de_DE")`. The C library accepts every name
 * and gives it the conventions of "C". */
#include <locale.h>
#include <string.h>

#include "../ours.h"

locale_t __real_newlocale(int categories, const char *name, locale_t base);

static int is_c_locale(const char *name) {
    return *name == '\0' || strcmp(name, "C") == 0 || strcmp(name, "POSIX") == 0 ||
           strcmp(name, "C.UTF-8") == 0 || strcmp(name, "C.utf8") == 0;
}

/* Whether the name starts like "en_US", so that a Linux machine may have it installed. */
static int is_national_locale(const char *name) {
    size_t language = strspn(name, "abcdefghijklmnopqrstuvwxyz");
    return (language == 2 || language == 3) && name[language] == '_';
}

OURS locale_t __wrap_newlocale(int categories, const char *name, locale_t base) {
    if (name == NULL) return refuse_pointer(EINVAL);
    if (is_national_locale(name)) {
        STUB("newlocale: every locale formats, parses and sorts like the C locale");
    } else if (!is_c_locale(name)) {
        return refuse_pointer(ENOENT);
    }
    return __real_newlocale(categories, name, base);
}
