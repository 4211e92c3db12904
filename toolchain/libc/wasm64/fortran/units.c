/* The I/O statements that transfer no data: OPEN, CLOSE, INQUIRE and those that position a file. */
#include "statement.h"

action _gfortran_st_backspace, _gfortran_st_close, _gfortran_st_endfile, _gfortran_st_flush,
    _gfortran_st_rewind;
void _gfortran_st_inquire(st_parameter_inquire *);

#define STATEMENT(name, start)                                                                     \
    struct statement *FLANG_IO(Begin##name)(int unit, const char *file, int line) {                \
        return manyhands_io_begin(start, unit, file, line);                                        \
    }

STATEMENT(Backspace, _gfortran_st_backspace)
STATEMENT(Close, _gfortran_st_close)
STATEMENT(Endfile, _gfortran_st_endfile)
STATEMENT(Flush, _gfortran_st_flush)
STATEMENT(InquireUnit, NULL)
STATEMENT(OpenUnit, _gfortran_st_open)
STATEMENT(Rewind, _gfortran_st_rewind)

/* An asynchronous transfer is complete when its statement ends. */
STATEMENT(WaitAll, NULL)

struct statement *FLANG_IO(BeginWait)(int unit, int id, const char *file, int line) {
    return FLANG_IO(BeginWaitAll)(unit, file, line);
}

int FLANG_IO(GetAsynchronousId)(struct statement *self) { return 0; }

bool FLANG_IO(InquirePendingId)(struct statement *self, int id, bool *is_pending) {
    return *is_pending = false, true;
}

struct statement *FLANG_IO(BeginOpenNewUnit)(const char *file, int line) {
    struct statement *self = FLANG_IO(BeginOpenUnit)(0, file, line);
    self->common.flags = IOPARM_OPEN_HAS_NEWUNIT;
    self->open.newunit = &self->new_unit;
    return self;
}

bool FLANG_IO(GetNewUnit)(struct statement *self, void *unit, int kind) {
    if (finish(self)) set_integer(unit, self->new_unit, kind);
    return is_ok(self);
}

struct statement *FLANG_IO(BeginInquireFile)(const char *path, size_t length, const char *file,
                                             int line) {
    struct statement *self = FLANG_IO(BeginInquireUnit)(0, file, line);
    self->common.flags = IOPARM_INQUIRE_HAS_FILE;
    self->inquire.file = manyhands_io_copy(self, path, length);
    self->inquire.file_len = length;
    return self;
}

/* Flang identifies a specifier of INQUIRE by its letters, as the digits of a number in base 26. */
static uint64_t hash(const char *name) {
    uint64_t number = 1;
    for (; *name != '\0'; name++) number = 26 * number + (*name - 'A');
    return number;
}

/* Each specifier is a query of its own. */
static bool ask(struct statement *self, st_parameter_inquire *query) {
    query->common.flags |= IOPARM_INQUIRE_HAS_FLAGS2;
    _gfortran_st_inquire(query);
    self->common.flags |= query->common.flags & IOPARM_LIBRETURN_MASK;
    return is_ok(self);
}

#define SELECT(name, flags, flag, assignments)                                                     \
    if (specifier == hash(#name)) query.flags |= IOPARM_INQUIRE_HAS_##flag, assignments

bool FLANG_IO(InquireCharacter)(struct statement *self, uint64_t specifier, char *text,
                                size_t length) {
    st_parameter_inquire query = self->inquire;
#define TEXT(field) (query.field = text, query.field##_len = length)
    SELECT(ACCESS, common.flags, ACCESS, TEXT(access));
    SELECT(ACTION, common.flags, ACTION, TEXT(action));
    SELECT(BLANK, common.flags, BLANK, TEXT(blank));
    SELECT(CONVERT, common.flags, CONVERT, TEXT(convert));
    SELECT(DELIM, common.flags, DELIM, TEXT(delim));
    SELECT(DIRECT, common.flags, DIRECT, TEXT(direct));
    SELECT(FORM, common.flags, FORM, TEXT(form));
    SELECT(FORMATTED, common.flags, FORMATTED, TEXT(formatted));
    SELECT(NAME, common.flags, NAME, TEXT(name));
    SELECT(PAD, common.flags, PAD, TEXT(pad));
    SELECT(POSITION, common.flags, POSITION, TEXT(position));
    SELECT(READ, common.flags, READ, TEXT(read));
    SELECT(READWRITE, common.flags, READWRITE, TEXT(readwrite));
    SELECT(SEQUENTIAL, common.flags, SEQUENTIAL, TEXT(sequential));
    SELECT(UNFORMATTED, common.flags, UNFORMATTED, TEXT(unformatted));
    SELECT(WRITE, common.flags, WRITE, TEXT(write));
    SELECT(ASYNCHRONOUS, flags2, ASYNCHRONOUS, TEXT(asynchronous));
    SELECT(CARRIAGECONTROL, flags2, CC, TEXT(cc));
    SELECT(DECIMAL, flags2, DECIMAL, TEXT(decimal));
    SELECT(ENCODING, flags2, ENCODING, TEXT(encoding));
    SELECT(ROUND, flags2, ROUND, TEXT(round));
    SELECT(SIGN, flags2, SIGN, TEXT(sign));
    SELECT(STREAM, flags2, IQSTREAM, TEXT(iqstream));
    return ask(self, &query);
}

bool FLANG_IO(InquireLogical)(struct statement *self, uint64_t specifier, bool *result) {
    st_parameter_inquire query = self->inquire;
    GFC_LOGICAL_4 answer = false;
    SELECT(EXIST, common.flags, EXIST, query.exist = &answer);
    SELECT(NAMED, common.flags, NAMED, query.named = &answer);
    SELECT(OPENED, common.flags, OPENED, query.opened = &answer);
    if (ask(self, &query)) *result = answer;
    return is_ok(self);
}

bool FLANG_IO(InquireInteger64)(struct statement *self, uint64_t specifier, void *result,
                                int kind) {
    st_parameter_inquire query = self->inquire;
    GFC_IO_INT answer = -1;
    GFC_INTEGER_4 unit = -1;
    SELECT(NEXTREC, common.flags, NEXTREC, query.nextrec = &answer);
    SELECT(NUMBER, common.flags, NUMBER, query.number = &unit);
    SELECT(POS, common.flags, STRM_POS_OUT, query.strm_pos_out = &answer);
    SELECT(RECL, common.flags, RECL_OUT, query.recl_out = &answer);
    SELECT(SIZE, flags2, SIZE, query.size = &answer);
    if (ask(self, &query)) set_integer(result, query.number != NULL ? unit : answer, kind);
    return is_ok(self);
}
