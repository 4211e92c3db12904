/* What the handlers of `manyhands cc --sanitize` share. */
#ifndef SANITIZER_H
#define SANITIZER_H
#include <stdint.h>

#include "ours.h"

/* The layouts are those of clang's UndefinedBehaviorSanitizer. */
struct location {
    const char *file;
    uint32_t line, column;
};

struct type {
    uint16_t kind, info;
    /* Quoted, such as "'size_t' (aka 'unsigned long')". */
    char name[];
};

struct check {
    struct location location;
    const struct type *type, *other;
    unsigned char kind;
};

enum { REPORTED = UINT32_MAX };

/* Reports a finding, once for each place. */
__attribute__((__format__(printf, 2, 3))) void manyhands_finding(struct check *check,
                                                                 const char *format, ...);
#endif
