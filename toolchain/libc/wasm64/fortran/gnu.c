/* GNU's intrinsic procedures, from libgfortran.
 *
 * Flang knows some of them, and calls the others as external procedures. Those are weak, since a
 * program may use their names itself. One definition serves both the function and the subroutine,
 * because calls are adapted: a result may be ignored, and missing arguments are 0. */
#include "statement.h"

#include <signal.h>
#include <time.h>
#include <unistd.h>

#include "ours.h"

typedef int path_function(char *, char *, size_t, size_t);
typedef int status_function(void *, array_descriptor *, size_t);
typedef void seed_function(void *size, array_descriptor *put, array_descriptor *get);

path_function _gfortran_access_func, _gfortran_chmod_func, _gfortran_link_i4, _gfortran_symlnk_i4;
status_function _gfortran_stat_i4, _gfortran_lstat_i4;
seed_function _gfortran_random_seed_i4, _gfortran_random_seed_i8;
int _gfortran_fstat_i4(int *, array_descriptor *);
int _gfortran_fgetc(int *, char *, size_t), _gfortran_fputc(int *, char *, size_t);
int _gfortran_iargc(void), _gfortran_irand(int *), _gfortran_fnum_i4(int *);
int _gfortran_isatty_l4(int *), _gfortran_umask_i4(int *);
int64_t _gfortran_ftell(int *);
float _gfortran_rand(int *), _gfortran_secnds(float *);
float _gfortran_dtime(array_descriptor *), _gfortran_etime(array_descriptor *);
void _gfortran_flush_i4(int *), _gfortran_fseek_sub(int *, int64_t *, int *, int *);
void _gfortran_srand(int *), _gfortran_getarg_i4(int *, char *, size_t);
void _gfortran_getenv(char *, char *, size_t, size_t);
void _gfortran_getlog(char *, size_t), _gfortran_gerror(char *, size_t);
void _gfortran_fdate_sub(char *, size_t), _gfortran_ctime_sub(int64_t *, char *, size_t);
void _gfortran_idate_i4(array_descriptor *), _gfortran_itime_i4(array_descriptor *);
void _gfortran_gmtime_i4(int *, array_descriptor *), _gfortran_ltime_i4(int *, array_descriptor *);
void _gfortran_system_sub(char *, int *, size_t);

int FLANG(Chdir)(const char *path) { return chdir(path) == 0 ? 0 : errno; }
void FLANG(Flush)(int unit) { _gfortran_flush_i4(unit == -1 ? NULL : &unit); }
void FLANG(Free)(void *block) { free(block); }
int64_t FLANG(Ftell)(int unit) { return _gfortran_ftell(&unit); }
gid_t FLANG(GetGID)(void) { return getgid(); }
uid_t FLANG(GetUID)(void) { return getuid(); }
int FLANG(Irand)(int *flag) { return _gfortran_irand(flag); }
void *FLANG(Malloc)(size_t bytes) { return malloc(bytes); }
void FLANG(Perror)(const char *text) { perror(text); }
float FLANG(Rand)(int *flag, const char *file, int line) { return _gfortran_rand(flag); }
float FLANG(Secnds)(float *since, const char *file, int line) { return _gfortran_secnds(since); }
void *FLANG(Signal)(int64_t number, void (*handler)(int)) { return signal(number, handler); }
void FLANG(Sleep)(int64_t seconds) { sleep(seconds > 0 ? seconds : 0); }
int64_t FLANG(time)(void) { return time(NULL); }

int FLANG(Fseek)(int unit, int64_t offset, int whence, const char *file, int line) {
    int status;
    _gfortran_fseek_sub(&unit, &offset, &whence, &status);
    return status;
}

void manyhands_random_seed(const struct variable *put, const struct variable *get) {
    const struct variable *given = put ?: get;
    if (given == NULL) return _gfortran_random_seed_i4(NULL, NULL, NULL);
    array_descriptor seed = describe(given);
    seed_function *call = given->kind == 8 ? _gfortran_random_seed_i8 : _gfortran_random_seed_i4;
    call(NULL, put != NULL ? &seed : NULL, get != NULL ? &seed : NULL);
}

/* A setting like libgfortran's own. With `-std=legacy` it is 0, which allows formats such as F4. */
void _gfortran_set_warn_std(int standards) { compile_options.warn_std = standards; }

/* libgfortran calls this after an error, but only the sandbox can walk the stack. */
void show_backtrace(bool in_signal_handler) {}

/* A descriptor for `count` numbers of 4 bytes. */
#define VECTOR(address, count)                                                                     \
    (&(array_descriptor){(char *)(address), .dtype = {4, .rank = 1}, .dim = {{1, 1, count}}})

/* The lengths of strings follow an optional STATUS argument. No address is as small as a length. */
static bool is_length(size_t argument) { return argument < 1 << 16; }

static int with_status(size_t argument, int status) {
    if (!is_length(argument)) *(int *)argument = status;
    return status;
}

#define OF_TWO_STRINGS(name, function)                                                             \
    OURS int name(char *first, char *second, size_t a, size_t b, size_t c) {                       \
        if (is_length(a)) return function(first, second, a, b);                                    \
        return with_status(a, function(first, second, b, c));                                      \
    }

OF_TWO_STRINGS(access_, _gfortran_access_func)
OF_TWO_STRINGS(chmod_, _gfortran_chmod_func)
OF_TWO_STRINGS(link_, _gfortran_link_i4)
OF_TWO_STRINGS(symlnk_, _gfortran_symlnk_i4)

OURS int stat_(char *path, int *values, size_t a, size_t b) {
    return with_status(a, _gfortran_stat_i4(path, VECTOR(values, 13), is_length(a) ? a : b));
}

OURS int lstat_(char *path, int *values, size_t a, size_t b) {
    return with_status(a, _gfortran_lstat_i4(path, VECTOR(values, 13), is_length(a) ? a : b));
}

OURS int fstat_(int *unit, int *values, size_t status) {
    return with_status(status, _gfortran_fstat_i4(unit, VECTOR(values, 13)));
}

OURS int fgetc_(int *unit, char *text, size_t a, size_t b) {
    return with_status(a, _gfortran_fgetc(unit, text, is_length(a) ? a : b));
}

OURS int fputc_(int *unit, char *text, size_t status) {
    return with_status(status, _gfortran_fputc(unit, text, 1));
}

OURS int fget_(char *text, size_t a, size_t b) { return fgetc_(&options.stdin_unit, text, a, b); }
OURS int fput_(char *text, size_t status) { return fputc_(&options.stdout_unit, text, status); }

OURS int kill_(int *process, int *number, size_t status) {
    return with_status(status, kill(*process, *number) == 0 ? 0 : errno);
}

OURS int system_(char *command, size_t a, size_t b) {
    int status;
    _gfortran_system_sub(command, &status, is_length(a) ? a : b);
    return with_status(a, status);
}

/* CALL CTIME(TIME, RESULT), or the function, whose result and its length come first. */
OURS void ctime_(void *a, size_t b, size_t c) {
    if (is_length(b)) return _gfortran_ctime_sub(&(int64_t){*(uint32_t *)c}, a, b);
    _gfortran_ctime_sub(&(int64_t){*(uint32_t *)a}, (char *)b, c);
}

OURS float dtime_(float *times, float *total) {
    return *(total ?: &(float){0}) = _gfortran_dtime(VECTOR(times, 2));
}

OURS float etime_(float *times, float *total) {
    return *(total ?: &(float){0}) = _gfortran_etime(VECTOR(times, 2));
}

OURS void getenv_(char *name, char *value, size_t name_length, size_t value_length) {
    _gfortran_getenv(name, value, name_length, value_length);
}

OURS void abort_(void) { abort(); }
OURS void backtrace_(void) { STUB("BACKTRACE: prints nothing"); }
OURS double derf_(double *x) { return erf(*x); }
OURS double derfc_(double *x) { return erfc(*x); }
OURS float erf_(float *x) { return erff(*x); }
OURS float erfc_(float *x) { return erfcf(*x); }
OURS void exit_(int *code) { exit(code != NULL ? *code : 0); }
OURS void fdate_(char *text, size_t length) { _gfortran_fdate_sub(text, length); }
OURS void flush_(int *unit) { _gfortran_flush_i4(unit); }
OURS int fnum_(int *unit) { return _gfortran_fnum_i4(unit); }
OURS void gerror_(char *text, size_t length) { _gfortran_gerror(text, length); }
OURS void getarg_(int *at, char *text, size_t length) { _gfortran_getarg_i4(at, text, length); }
OURS void getlog_(char *text, size_t length) { _gfortran_getlog(text, length); }
OURS void gmtime_(int *time, int *values) { _gfortran_gmtime_i4(time, VECTOR(values, 9)); }
OURS int iargc_(void) { return _gfortran_iargc(); }
OURS void idate_(int *values) { _gfortran_idate_i4(VECTOR(values, 3)); }
OURS int ierrno_(void) { return errno; }
OURS int isatty_(int *unit) { return _gfortran_isatty_l4(unit); }
OURS void itime_(int *values) { _gfortran_itime_i4(VECTOR(values, 3)); }
OURS void ltime_(int *time, int *values) { _gfortran_ltime_i4(time, VECTOR(values, 9)); }
OURS int mclock_(void) { return clock(); }
OURS int64_t mclock8_(void) { return clock(); }
OURS void srand_(int *seed) { _gfortran_srand(seed); }
OURS int64_t time8_(void) { return time(NULL); }
OURS int umask_(int *mask, size_t old) { return with_status(old, _gfortran_umask_i4(mask)); }
