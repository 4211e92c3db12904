// The calls that need a server, another process, a screen or a GPU.
#include "boinc_api.h"
#include "boinc_opencl.h"
#include "graphics2.h"
#include "ours.h"
#include "util.h"

void boinc_register_timer_callback(FUNC_PTR) {
    STUB("boinc_register_timer_callback: the function is never called");
}

int boinc_send_trickle_up(char *, char *) {
    STUB("boinc_send_trickle_up: the message is dropped");
    return 0;
}
int boinc_receive_trickle_down(char *, int) {
    STUB("boinc_receive_trickle_down: there is never a message");
    return false;
}

int boinc_upload_file(std::string &) {
    STUB("boinc_upload_file: the file is sent when the unit ends, if `outputs` names it");
    return 0;
}
int boinc_upload_status(std::string &) { return 0; }

void boinc_need_network() { STUB("boinc_need_network: there is no network"); }
int boinc_network_poll() { return 0; }
void boinc_network_done() {}
void boinc_network_usage(double, double) {}

int boinc_temporary_exit(int, const char *reason, bool) {
    STUB("boinc_temporary_exit: fails the unit, since a second attempt would do the same");
    return boinc_finish_message(EXIT_INIT_FAILURE, reason, false);
}

int run_program(const char *, const char *, int, char *const[], double, int &) {
    STUB("run_program: fails, as a unit is one process");
    return ERR_FORK;
}
int kill_program(int) { return ERR_NOT_FOUND; }
int get_exit_status(int) { return ERR_NOT_FOUND; }
bool process_exists(int) { return false; }

void *boinc_graphics_make_shmem(const char *, int size) {
    STUB("boinc_graphics_make_shmem: no graphics are shown");
    return calloc(1, size);
}
int boinc_write_graphics_status(double, double, double) {
    STUB("boinc_write_graphics_status: no graphics are shown");
    return 0;
}
void boinc_web_graphics_url(char *) { STUB("boinc_web_graphics_url: no graphics are shown"); }
void boinc_remote_desktop_addr(char *) { STUB("boinc_remote_desktop_addr: no desktop is shown"); }

int boinc_get_opencl_ids(cl_device_id *, cl_platform_id *) {
    STUB("boinc_get_opencl_ids: fails, as there is no GPU");
    return ERR_NOT_FOUND;
}
int boinc_get_opencl_ids(int, char **, int, cl_device_id *device, cl_platform_id *platform) {
    return boinc_get_opencl_ids(device, platform);
}
