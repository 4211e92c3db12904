// The start, the environment and the end of a program, with gfortran's messages and exit codes.
#include <cstdlib>
#include <cstring>

#include "descriptors.h"
#include "flang-rt/runtime/environment.h"
#include "flang/Runtime/command.h"

extern "C" {
void _gfortran_set_args(int count, const char **values);
void _gfortran_stop_numeric(int code, bool is_quiet);
void _gfortran_stop_string(const char *text, size_t length, bool is_quiet);
void _gfortran_error_stop_numeric(int code, bool is_quiet);
void _gfortran_error_stop_string(const char *text, size_t length, bool is_quiet);
void _gfortran_pause_numeric(int64_t code);
void _gfortran_pause_string(const char *text, size_t length);
void _gfortrani_flush_all_units();

void manyhands_fortran_start(int count, const char **values, const char **environment) {
    executionEnvironment.Configure(count, values, environment, nullptr);
    _gfortran_set_args(count, values);
}

// Flang's GETCWD does not pad its result.
int manyhands_get_cwd(const Descriptor &path, const char *file, int line) {
    memset(path.OffsetElement(), ' ', path.ElementBytes());
    return FLANG(GetCwd)(path, file, line);
}

void FLANG(StopStatement)(int code, bool is_error, bool is_quiet) {
    if (is_error) _gfortran_error_stop_numeric(code, is_quiet);
    // A plain STOP has the code 0, and prints nothing.
    _gfortran_stop_numeric(code, is_quiet || code == 0);
}

void FLANG(StopStatementText)(const char *text, size_t length, bool is_error, bool is_quiet) {
    if (is_error) _gfortran_error_stop_string(text, length, is_quiet);
    _gfortran_stop_string(text, length, is_quiet);
}

void FLANG(PauseStatement)() { _gfortran_pause_string("", 0); }
void FLANG(PauseStatementInt)(int code) { _gfortran_pause_numeric(code); }
void FLANG(PauseStatementText)(const char *text, size_t length) {
    _gfortran_pause_string(text, length);
}

void FLANG(Exit)(int code) { exit(code); }
void FLANG(FailImageStatement)() { exit(EXIT_FAILURE); }
void FLANG(Abort)() { _gfortrani_flush_all_units(), abort(); }

void FLANG(ReportFatalUserError)(const char *message, const char *file, int line) {
    Terminator(file, line).Crash("%s", message);
}
}

void io::FlushOutputOnCrash(const Terminator &) { _gfortrani_flush_all_units(); }
