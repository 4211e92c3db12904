/* Logical file names, and what an application knows of its unit and host. */
#ifndef MANYHANDS_BOINC_APP_IPC_H
#define MANYHANDS_BOINC_APP_IPC_H
#include "filesys.h"

#define INIT_DATA_FILE "init_data.xml"
#define STDERR_FILE "stderr.txt"
#define STDOUT_FILE "stdout.txt"
#define DEFAULT_CHECKPOINT_PERIOD 300

BOINC_BEGIN_C
int boinc_resolve_filename(const char *logical, char *physical, int size);
BOINC_END_C

#ifdef __cplusplus
#include "parse.h"

int boinc_resolve_filename_s(const char *logical, std::string &physical);

struct HOST_INFO {
    int timezone, p_ncpus;
    double p_fpops, p_iops, p_membw, m_nbytes, m_cache, m_swap, d_total, d_free;
    char domain_name[256], host_cpid[64], os_name[256], os_version[256];
    char p_vendor[256], p_model[256], p_features[1024];
};

struct GLOBAL_PREFS {
    int max_ncpus;
    double max_ncpus_pct, cpu_usage_limit, disk_interval;
    double ram_max_used_busy_frac, ram_max_used_idle_frac;
};

/* The same on every host, since results must not depend on it. */
struct APP_INIT_DATA {
    int major_version, minor_version, release, app_version, slot, client_pid;
    char app_name[256], wu_name[256], result_name[256], project_dir[256], boinc_dir[MAXPATHLEN];
    char *project_preferences;

    int userid, teamid, hostid;
    char user_name[256], team_name[256], authenticator[256];
    double user_total_credit, user_expavg_credit, host_total_credit, host_expavg_credit;

    HOST_INFO host_info;
    GLOBAL_PREFS global_prefs;
    char gpu_type[64];
    int gpu_device_num, gpu_opencl_dev_index;
    double ncpus, gpu_usage, resource_share_fraction;

    double rsc_fpops_est, rsc_fpops_bound, rsc_memory_bound, rsc_disk_bound, computation_deadline;
    double fraction_done_start, fraction_done_end;
    double checkpoint_period, starting_elapsed_time, wu_cpu_time;

    BOINC_OWN_LAYOUT APP_INIT_DATA();
};
#endif
#endif
