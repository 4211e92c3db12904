/* The interface between our C files, which use libgfortran's types, and our C++ files, which use
 * those of flang's runtime. libgfortran's headers are not valid C++. */
#ifndef BRIDGE_H
#define BRIDGE_H
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The names that flang's code calls. */
#define FLANG(name) _FortranA##name
#define FLANG_IO(name) _FortranAio##name

enum { RANK_MAX = 15 };

/* The values are those of libgfortran's `bt`. */
enum type { INTEGER = 1, LOGICAL, REAL, COMPLEX, DERIVED, CHARACTER };

/* A scalar, or an array whose strides are whole elements. */
struct variable {
    void *address;
    enum type type;
    int kind, rank;
    size_t element_bytes;
    struct {
        ptrdiff_t stride, lower, upper;
    } dimensions[RANK_MAX];
};

/* An I/O statement in progress: flang's "cookie". */
struct statement;

/* Memory that is freed at the end of the statement. */
void *manyhands_io_allocate(struct statement *, size_t bytes);

/* Sets the format, or the internal file, of a data transfer that has not started. */
void manyhands_io_set_format(struct statement *, const char *text, size_t length);
void manyhands_io_set_internal_file(struct statement *, const struct variable *);

bool manyhands_io_is_formatted(const struct statement *);

/* Transfers `count` adjacent elements. Like all transfers, it returns false after an error. */
bool manyhands_io_transfer(struct statement *, enum type, int kind, void *address,
                           size_t element_bytes, size_t count);

/* A program's own I/O procedure for a derived type. */
struct defined_io;

/* The arguments of such a procedure. `iotype` is NULL for unformatted I/O. */
struct defined_io_call {
    void *object;
    int unit;
    char *iotype;
    size_t iotype_length;
    int *values;
    ptrdiff_t value_count;
    char *message;
    size_t message_length;
};

/* Returns the procedure's IOSTAT. */
int manyhands_io_call_defined(const struct defined_io *, const struct defined_io_call *);

/* False if the statement has an explicit format without a DT descriptor. */
bool manyhands_io_allows_defined(const struct statement *);
bool manyhands_io_transfer_defined(struct statement *, void *object, const struct defined_io *);

/* Adds a variable, or a component of the last one. `defined` may be NULL. */
void manyhands_io_add_to_namelist(struct statement *, const char *name, const struct variable *,
                                  const struct defined_io *defined);
bool manyhands_io_transfer_namelist(struct statement *, const char *group);

struct statement *FLANG_IO(BeginExternalListInput)(int unit, const char *file, int line);
struct statement *FLANG_IO(BeginExternalListOutput)(int unit, const char *file, int line);

/* RANDOM_SEED, for integers of 4 or 8 bytes. The arrays may be NULL. */
void manyhands_random_seed(const struct variable *put, const struct variable *get);

#ifdef __cplusplus
}
#endif
#endif
