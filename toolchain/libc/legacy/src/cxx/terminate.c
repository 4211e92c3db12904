/* Makes `std::terminate` write the exception's type and `what()` to the log. */
#include <string.h>

#include "../exceptions.h"
#include "../ours.h"

extern const struct type std_exception __asm__("_ZTISt9exception");

/* The virtual function table of `std::exception`. */
struct exception_functions {
    void *destructors[2];
    const char *(*what)(const void *exception);
};

struct line {
    char text[1024];
    size_t length;
};

/* Appends at most `limit` characters, and no more than fit. */
static void append(struct line *line, const char *text, size_t limit) {
    for (; limit > 0 && *text != '\0' && line->length + 1 < sizeof line->text; limit--) {
        line->text[line->length++] = *text++;
    }
    line->text[line->length] = '\0';
}

/* Demangles the name of a class that is no template, and fails for other types. The complete
 * demangler would add more than 100 kB to every program. */
static int append_class(struct line *line, const char *name) {
    const char *separator = "";
    if (*name == 'N') name++;
    if (strncmp(name, "St", 2) == 0) append(line, "std::", -1), name += 2;
    while (*name >= '1' && *name <= '9') {
        size_t length = 0;
        while (*name >= '0' && *name <= '9') length = 10 * length + (size_t)(*name++ - '0');
        if (length > strlen(name)) return 0;
        append(line, separator, -1);
        append(line, name, length);
        name += length;
        separator = "::";
    }
    return *name == '\0' || strcmp(name, "E") == 0;
}

static void describe(struct thrown *thrown) {
    struct line line = {.length = 0};
    if (!append_class(&line, thrown->type->name)) {
        line.length = 0;
        append(&line, thrown->type->name, -1);
    }
    void *object = object_of(thrown);
    if (manyhands_takes(&std_exception, thrown->type, &object)) {
        append(&line, ": ", -1);
        append(&line, (*(const struct exception_functions **)object)->what(object), -1);
    }
    manyhands_report("terminate called after throwing", line.text);
}

_Noreturn void __real__ZSt9terminatev(void);

_Noreturn void __wrap__ZSt9terminatev(void) {
    struct thrown *thrown = manyhands_fatal_exception();
    if (thrown != NULL) {
        describe(thrown);
    } else {
        manyhands_report("terminate called without an active exception",
                         "a common cause is a std::thread that was not joined");
    }
    __real__ZSt9terminatev();
}
