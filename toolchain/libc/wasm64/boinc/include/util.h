/* Time, random numbers and whole files. */
#ifndef MANYHANDS_BOINC_UTIL_H
#define MANYHANDS_BOINC_UTIL_H
#include <stdlib.h>

#include <string>
#include <vector>

#define SECONDS_PER_DAY 86400
#define KILO 1024.0
#define MEGA (KILO * KILO)
#define GIGA (MEGA * KILO)
#define TERA (GIGA * KILO)

double dtime();
double dday();
void boinc_sleep(double seconds);
int boinc_calling_thread_cpu_time(double &seconds);
void boinc_crash();

static inline double drand() { return rand() / (RAND_MAX + 0.0); }
double rand_normal();

/* These are reported as unsupported. */
int run_program(const char *folder, const char *file, int count, char *const words[], double wait,
                int &process);
int kill_program(int process);
int get_exit_status(int process);
bool process_exists(int process);

/* With a `limit`, these read only that many bytes, from the start or the end. */
int read_file_string(const char *path, std::string &text, size_t limit = 0, bool from_end = false);
int read_file_malloc(const char *path, char *&text, size_t limit = 0, bool from_end = false);
#endif
