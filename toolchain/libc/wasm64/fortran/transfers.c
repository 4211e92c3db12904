/* READ, WRITE and PRINT. `items.cc` has the entry points that take flang's descriptors. */
#include "statement.h"

#include <string.h>

#include "x87.h"

action _gfortran_st_read_done, _gfortran_st_write, _gfortran_st_write_done, _gfortran_st_iolength;
void _gfortran_transfer_derived(struct statement *, gfc_class *object, void *procedure);
void _gfortran_st_set_nml_dtio_var(struct statement *, void *address, const char *name, int kind,
                                   size_t characters, dtype_type, void *procedure,
                                   const void *context);
void _gfortran_st_set_nml_var_dim(struct statement *, int dimension, index_type stride,
                                  index_type lower, index_type upper);

#define TRANSFER(name, direction, form)                                                            \
    struct statement *FLANG_IO(Begin##name)(int unit, const char *file, int line) {                \
        struct statement *self = manyhands_io_begin(_gfortran_st_##direction, unit, file, line);   \
        self->finish = _gfortran_st_##direction##_done;                                            \
        self->common.flags = form;                                                                 \
        return self;                                                                               \
    }

TRANSFER(ExternalListInput, read, IOPARM_DT_LIST_FORMAT)
TRANSFER(ExternalListOutput, write, IOPARM_DT_LIST_FORMAT)
TRANSFER(UnformattedInput, read, 0)
TRANSFER(UnformattedOutput, write, 0)

struct statement *FLANG_IO(BeginInquireIoLength)(const char *file, int line) {
    struct statement *self = manyhands_io_begin(_gfortran_st_iolength, 0, file, line);
    self->common.flags = IOPARM_DT_HAS_IOLENGTH;
    self->transfer.iolength = &self->size;
    return self;
}

size_t FLANG_IO(GetSize)(struct statement *self) { return finish(self), self->size; }
size_t FLANG_IO(GetIoLength)(struct statement *self) { return FLANG_IO(GetSize)(self); }

void manyhands_io_set_format(struct statement *self, const char *text, size_t length) {
    self->common.flags ^= IOPARM_DT_LIST_FORMAT | IOPARM_DT_HAS_FORMAT;
    self->transfer.format = (char *)text;
    self->transfer.format_len = length;
}

void manyhands_io_set_internal_file(struct statement *self, const struct variable *file) {
    self->common.flags |= IOPARM_DT_HAS_INTERNAL_UNIT;
    self->common.unit = file->kind == 1 ? GFC_INTERNAL_UNIT : GFC_INTERNAL_UNIT4;
    self->transfer.internal_unit = file->address;
    self->transfer.internal_unit_len = file->element_bytes / file->kind;
    if (file->rank == 0) return;
    array_descriptor *records = manyhands_io_allocate(self, sizeof *records);
    *records = describe(file);
    self->transfer.internal_unit_desc = (gfc_array_char *)records;
}

bool manyhands_io_is_formatted(const struct statement *self) {
    return self->common.flags & (IOPARM_DT_LIST_FORMAT | IOPARM_DT_HAS_FORMAT);
}

/* Unformatted files hold REAL(10) in the format of x86-64. */
static void transfer_x87(struct statement *self, __uint128_t *numbers, size_t count) {
    for (size_t i = 0; i < count && is_ok(self); i++) {
        __uint128_t stored = to_x87(numbers[i]);
        self->transfer.u.p.transfer(&self->transfer, BT_REAL, &stored, 10, sizeof stored, 1);
        if (self->finish == _gfortran_st_read_done) numbers[i] = from_x87(stored);
    }
}

bool manyhands_io_transfer(struct statement *self, enum type type, int kind, void *address,
                           size_t element_bytes, size_t count) {
    if (!start(self)) return false;
    if (kind == 10 && !manyhands_io_is_formatted(self)) {
        transfer_x87(self, address, type == COMPLEX ? 2 * count : count);
        return is_ok(self);
    }
    size_t size = type == CHARACTER ? element_bytes / kind : element_bytes;
    /* An empty string may have no address, which libgfortran would take for the last item. */
    self->transfer.u.p.transfer(&self->transfer, (bt)type, address ?: "", kind, size, count);
    return is_ok(self);
}

#define OUTPUT(name, type, c_type)                                                                 \
    bool FLANG_IO(Output##name)(struct statement *self, c_type value) {                            \
        return manyhands_io_transfer(self, type, sizeof value, &value, sizeof value, 1);           \
    }

OUTPUT(Integer8, INTEGER, int8_t)
OUTPUT(Integer16, INTEGER, int16_t)
OUTPUT(Integer32, INTEGER, int32_t)
OUTPUT(Integer64, INTEGER, int64_t)
OUTPUT(Integer128, INTEGER, __int128)
OUTPUT(Logical, LOGICAL, bool)
OUTPUT(Real32, REAL, float)
OUTPUT(Real64, REAL, double)

#define INPUT(name, type, kind, bytes)                                                             \
    bool FLANG_IO(Input##name)(struct statement *self, void *address) {                            \
        return manyhands_io_transfer(self, type, kind, address, bytes, 1);                         \
    }

INPUT(Complex32, COMPLEX, 4, 8)
INPUT(Complex64, COMPLEX, 8, 16)
INPUT(Logical, LOGICAL, 1, 1)
INPUT(Real32, REAL, 4, 4)
INPUT(Real64, REAL, 8, 8)

bool FLANG_IO(OutputComplex32)(struct statement *self, float real, float imaginary) {
    return manyhands_io_transfer(self, COMPLEX, 4, (float[]){real, imaginary}, 8, 1);
}

bool FLANG_IO(OutputComplex64)(struct statement *self, double real, double imaginary) {
    return manyhands_io_transfer(self, COMPLEX, 8, (double[]){real, imaginary}, 16, 1);
}

bool FLANG_IO(InputInteger)(struct statement *self, void *address, int kind) {
    return manyhands_io_transfer(self, INTEGER, kind, address, kind, 1);
}

bool FLANG_IO(InputAscii)(struct statement *self, char *text, size_t length) {
    return manyhands_io_transfer(self, CHARACTER, 1, text, length, 1);
}

bool FLANG_IO(OutputAscii)(struct statement *self, char *text, size_t length) {
    return manyhands_io_transfer(self, CHARACTER, 1, text, length, 1);
}

/* libgfortran passes `vptr` on unchanged, so it holds our `struct defined_io`. */
static void call_formatted(gfc_class *object, int *unit, char *iotype, gfc_full_array_i4 *values,
                           int *status, char *message, size_t iotype_length, size_t length) {
    struct defined_io_call call = {
        object->data,      *unit,   iotype, iotype_length, values->base_addr,
        GFC_DESCRIPTOR_EXTENT(values, 0), message, length,
    };
    *status = manyhands_io_call_defined(object->vptr, &call);
}

static void call_unformatted(gfc_class *object, int *unit, int *status, char *message,
                             size_t length) {
    struct defined_io_call call = {object->data, *unit, .message = message, length};
    *status = manyhands_io_call_defined(object->vptr, &call);
}

bool manyhands_io_allows_defined(const struct statement *self) {
    if (self->common.flags & IOPARM_DT_HAS_IOLENGTH) return false;
    char quote = '\0', previous = '\0';
    for (size_t i = 0; i < self->transfer.format_len; i++) {
        char next = safe_toupper(self->transfer.format[i]);
        if (quote == '\0' && previous == 'D' && next == 'T') return true;
        if (next == quote) {
            quote = '\0';
        } else if (quote == '\0' && (next == '"' || next == '\'')) {
            quote = next;
        }
        if (next != ' ') previous = next;
    }
    return !(self->common.flags & IOPARM_DT_HAS_FORMAT);
}

bool manyhands_io_transfer_defined(struct statement *self, void *object,
                                   const struct defined_io *defined) {
    if (!start(self)) return false;
    void *call = manyhands_io_is_formatted(self) ? (void *)call_formatted : call_unformatted;
    _gfortran_transfer_derived(self, &(gfc_class){object, (void *)defined}, call);
    return is_ok(self);
}

void manyhands_io_add_to_namelist(struct statement *self, const char *name,
                                  const struct variable *variable,
                                  const struct defined_io *defined) {
    size_t characters = variable->type == CHARACTER ? variable->element_bytes / variable->kind : 0;
    array_descriptor array = describe(variable);
    _gfortran_st_set_nml_dtio_var(self, variable->address, name, variable->kind, characters,
                                  array.dtype, defined != NULL ? call_formatted : NULL, defined);
    for (int i = 0; i < variable->rank; i++) {
        descriptor_dimension bounds = array.dim[i];
        _gfortran_st_set_nml_var_dim(self, i, bounds._stride, bounds.lower_bound, bounds._ubound);
    }
}

bool manyhands_io_transfer_namelist(struct statement *self, const char *group) {
    self->common.flags ^= IOPARM_DT_LIST_FORMAT | IOPARM_DT_HAS_NAMELIST_NAME;
    if (self->start == _gfortran_st_read) self->common.flags |= IOPARM_DT_NAMELIST_READ_MODE;
    self->transfer.namelist_name = (char *)group;
    self->transfer.namelist_name_len = strlen(group);
    return finish(self);
}
