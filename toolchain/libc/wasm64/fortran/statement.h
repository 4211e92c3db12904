/* Flang's I/O interface, implemented with libgfortran, so that programs read and write exactly as
 * they do when gfortran compiles them.
 *
 * Flang passes a statement's specifiers one call at a time, but libgfortran takes them all at once.
 * So a statement starts only at its first data item, or when its result is needed. */
#ifndef STATEMENT_H
#define STATEMENT_H
#include "bridge.h"
#include "io.h"

struct statement {
    union {
        st_parameter_common common;
        st_parameter_dt transfer;
        st_parameter_open open;
        st_parameter_close close;
        st_parameter_inquire inquire;
    };
    /* libgfortran's functions for the statement. Each becomes NULL when it is called. */
    void (*start)(struct statement *), (*finish)(struct statement *);
    struct allocation *allocations;
    GFC_INTEGER_4 status, new_unit;
    /* The result of SIZE= or IOLENGTH=. */
    GFC_IO_INT size;
};

typedef void action(struct statement *);

action _gfortran_st_open, _gfortran_st_read;

struct statement *manyhands_io_begin(action *start, int unit, const char *file, int line);

/* Copies a specifier's value, which flang may free before the statement starts. */
char *manyhands_io_copy(struct statement *, const char *text, size_t length);

static inline bool is_ok(const struct statement *self) {
    return (self->common.flags & IOPARM_LIBRETURN_MASK) == IOPARM_LIBRETURN_OK;
}

static inline bool run_once(struct statement *self, action **step) {
    action *function = *step;
    *step = NULL;
    if (function != NULL) function(self);
    return is_ok(self);
}

static inline bool start(struct statement *self) { return run_once(self, &self->start); }

static inline bool finish(struct statement *self) {
    start(self);
    return run_once(self, &self->finish);
}

typedef GFC_FULL_ARRAY_DESCRIPTOR(RANK_MAX, char) array_descriptor;

static inline array_descriptor describe(const struct variable *variable) {
    array_descriptor array = {
        .base_addr = variable->address,
        .dtype = {variable->element_bytes, .rank = variable->rank, .type = variable->type},
        .span = variable->element_bytes,
    };
    for (int i = 0; i < variable->rank; i++) {
        GFC_DIMENSION_SET(array.dim[i], variable->dimensions[i].lower,
                          variable->dimensions[i].upper, variable->dimensions[i].stride);
    }
    return array;
}
#endif
