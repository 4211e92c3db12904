// Start, progress and end of an application.
#include <algorithm>
#include <ctime>

#include "boinc_api.h"
#include "diagnostics.h"
#include "util.h"

// `client/src/job_file/sandbox_profile.rs` gives programs with this section a working folder.
__asm__(".section .custom_section.manyhands.boinc,\"\",@\n.byte 0\n.text");

extern "C" __attribute__((import_module("manyhands"), import_name("progress"))) void
manyhands_report_progress(unsigned parts_per_million);

volatile BOINC_STATUS boinc_status;
bool boinc_disable_timer_thread;
static double fraction_done;

void boinc_options_defaults(BOINC_OPTIONS &options) {
    options = {.main_program = 1, .check_heartbeat = 1, .handle_process_control = 1,
               .send_status_msgs = 1, .direct_process_action = 1};
}

int boinc_init() {
    // The first reading starts the CPU clock.
    boinc_elapsed_time();
    return diagnostics_is_initialized() ? 0 : boinc_init_diagnostics(BOINC_DIAG_DEFAULTS);
}
int boinc_init_parallel() { return boinc_init(); }
int boinc_init_options(BOINC_OPTIONS *) { return boinc_init(); }
int boinc_init_options_general(BOINC_OPTIONS &) { return boinc_init(); }
int boinc_is_standalone() { return false; }
int boinc_get_status(BOINC_STATUS *status) { return *status = {}, 0; }

int boinc_finish_message(int status, const char *message, bool) {
    if (message != nullptr) fprintf(stderr, "%s\n", message);
    if (status != 0) fprintf(stderr, "boinc_finish(%d)\n", status);
    // An exit code has only 8 bits.
    exit(status != 0 && status % 256 == 0 ? EXIT_FAILURE : status);
}
int boinc_finish(int status) { return boinc_finish_message(status, nullptr, false); }

// Applications call this in their inner loops, so it calls the sandbox only for a visible change.
int boinc_fraction_done(double fraction) {
    constexpr unsigned STEPS = 10'000;
    static unsigned reported;
    fraction_done = fraction;
    unsigned step = fraction > 0 ? std::min(fraction, 1.0) * STEPS : 0;
    if (step != reported) manyhands_report_progress((reported = step) * (1'000'000 / STEPS));
    return 0;
}
double boinc_get_fraction_done() { return fraction_done; }
int boinc_report_app_status(double, double, double done) { return boinc_fraction_done(done); }

double boinc_elapsed_time() { return double(clock()) / CLOCKS_PER_SEC; }
double boinc_worker_thread_cpu_time() { return boinc_elapsed_time(); }
int boinc_calling_thread_cpu_time(double &seconds) { return seconds = boinc_elapsed_time(), 0; }

// The CPU time before the latest start. The application never sees a restart.
int boinc_wu_cpu_time(double &seconds) { return seconds = 0, 0; }

char *boinc_msg_prefix(char *into, int size) {
    snprintf(into, size, "%s:", time_to_string(dtime()));
    return into;
}

int boinc_time_to_checkpoint() { return false; }
int boinc_checkpoint_completed() { return 0; }
int boinc_set_min_checkpoint_period(int) { return 0; }
void boinc_begin_critical_section() {}
void boinc_end_critical_section() {}
int boinc_suspend_other_activities() { return 0; }
int boinc_resume_other_activities() { return 0; }
void boinc_ops_per_cpu_sec(double, double) {}
void boinc_ops_cumulative(double, double) {}
void boinc_set_credit_claim(double) {}
