/* Redirection of the standard streams. The sandbox itself reports crashes. */
#ifndef MANYHANDS_BOINC_DIAGNOSTICS_H
#define MANYHANDS_BOINC_DIAGNOSTICS_H
#include <assert.h>
#include <signal.h>

#include "linkage.h"

#define BOINC_DIAG_DUMPCALLSTACKENABLED (1L << 0)
#define BOINC_DIAG_HEAPCHECKENABLED (1L << 1)
#define BOINC_DIAG_MEMORYLEAKCHECKENABLED (1L << 2)
#define BOINC_DIAG_ARCHIVESTDERR (1L << 3)
#define BOINC_DIAG_ARCHIVESTDOUT (1L << 4)
#define BOINC_DIAG_REDIRECTSTDERR (1L << 5)
#define BOINC_DIAG_REDIRECTSTDOUT (1L << 6)
#define BOINC_DIAG_REDIRECTSTDERROVERWRITE (1L << 7)
#define BOINC_DIAG_REDIRECTSTDOUTOVERWRITE (1L << 8)
#define BOINC_DIAG_TRACETOSTDERR (1L << 9)
#define BOINC_DIAG_TRACETOSTDOUT (1L << 10)
#define BOINC_DIAG_HEAPCHECKEVERYALLOC (1L << 11)
#define BOINC_DIAG_BOINCAPPLICATION (1L << 12)
#define BOINC_DIAG_PERUSERLOGFILES (1L << 13)
#define BOINC_DIAG_DEFAULTS 0x227L
#define BOINC_DIAG_STDERR "stderr"
#define BOINC_DIAG_STDOUT "stdout"

#ifdef _DEBUG
#define BOINCASSERT assert
#define BOINCTRACE boinc_trace
#else
#define BOINCASSERT(condition)
#define BOINCTRACE(...)
#endif
#define BOINCINFO boinc_info

BOINC_BEGIN_C
int boinc_init_diagnostics(int flags);
int diagnostics_init(int flags, const char *stdout_stem, const char *stderr_stem);
int diagnostics_is_initialized(void);
int diagnostics_is_flag_set(int flags);
int diagnostics_thread_init(void);
int diagnostics_finish(void);
int boinc_finish_diag(void);
int boinc_install_signal_handlers(void);
void diagnostics_set_max_file_sizes(double stdout_bytes, double stderr_bytes);
void boinc_trace(const char *format, ...);
void boinc_info(const char *format, ...);
BOINC_END_C
#endif
