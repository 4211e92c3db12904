// Redirects the standard streams. The C library copies standard error into the unit's log.
#include "diagnostics.h"

#include "parse.h"

static bool is_initialized;
static int active_flags;

static bool redirect(FILE *stream, const char *stem, int append_flag, int overwrite_flag) {
    if (!(active_flags & (append_flag | overwrite_flag))) return true;
    const char *mode = active_flags & overwrite_flag ? "w" : "a";
    return freopen((stem + std::string(".txt")).c_str(), mode, stream) != nullptr;
}

int diagnostics_init(int flags, const char *stdout_stem, const char *stderr_stem) {
    if (is_initialized) return ERR_INVALID_PARAM;
    is_initialized = true, active_flags = flags;
    bool is_done = redirect(stderr, stderr_stem, BOINC_DIAG_REDIRECTSTDERR,
                            BOINC_DIAG_REDIRECTSTDERROVERWRITE) &&
                   redirect(stdout, stdout_stem, BOINC_DIAG_REDIRECTSTDOUT,
                            BOINC_DIAG_REDIRECTSTDOUTOVERWRITE);
    return is_done ? 0 : ERR_FOPEN;
}
int boinc_init_diagnostics(int flags) {
    flags |= BOINC_DIAG_BOINCAPPLICATION;
    return diagnostics_init(flags, BOINC_DIAG_STDOUT, BOINC_DIAG_STDERR);
}
int diagnostics_is_initialized() { return is_initialized; }
int diagnostics_is_flag_set(int flags) { return active_flags & flags; }
int diagnostics_thread_init() { return 0; }
int diagnostics_finish() { return is_initialized = false, 0; }
int boinc_finish_diag() { return diagnostics_finish(); }
int boinc_install_signal_handlers() { return 0; }
void diagnostics_set_max_file_sizes(double, double) {}

void boinc_trace(const char *format, ...) {
    for (FILE *stream : {stderr, stdout}) {
        int flag = stream == stderr ? BOINC_DIAG_TRACETOSTDERR : BOINC_DIAG_TRACETOSTDOUT;
        va_list values;
        va_start(values, format);
        if (active_flags & flag) vfprintf(stream, format, values), fputc('\n', stream);
        va_end(values);
    }
}
void boinc_info(const char *, ...) __attribute__((alias("boinc_trace")));
