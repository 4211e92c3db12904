/* The calls with which an application feeds its graphics program. None is shown. */
#ifndef MANYHANDS_BOINC_GRAPHICS2_H
#define MANYHANDS_BOINC_GRAPHICS2_H
void *boinc_graphics_make_shmem(const char *name, int size);
int boinc_write_graphics_status(double cpu_time, double elapsed_time, double fraction);
#endif
