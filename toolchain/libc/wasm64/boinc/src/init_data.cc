// APP_INIT_DATA: fixed values, then those of an input named init_data.xml, then BOINC_WU_NAME.
#include "boinc_api.h"
#include "util.h"
#include "version.h"

APP_INIT_DATA::APP_INIT_DATA() { memset(static_cast<void *>(this), 0, sizeof *this); }

static void set_defaults(APP_INIT_DATA &data) {
    data.major_version = BOINC_MAJOR_VERSION;
    data.minor_version = BOINC_MINOR_VERSION;
    data.release = BOINC_RELEASE;
    safe_strcpy(data.project_dir, ".");
    safe_strcpy(data.boinc_dir, ".");
    data.gpu_device_num = data.gpu_opencl_dev_index = -1;
    data.ncpus = data.fraction_done_end = data.resource_share_fraction = 1;
    data.checkpoint_period = DEFAULT_CHECKPOINT_PERIOD;
    data.host_info = {.p_ncpus = 1, .p_fpops = 4e9, .p_iops = 4e9, .m_nbytes = 4 * GIGA};
    safe_strcpy(data.host_info.os_name, "Linux");
    data.global_prefs = {1, 100, 100, DEFAULT_CHECKPOINT_PERIOD, 1, 1};
}

static void read_fields(const char *text, APP_INIT_DATA &data) {
#define NUMBER(type, field) parse_##type(text, "<" #field ">", data.field)
#define TEXT(field) parse_str(text, "<" #field ">", data.field, sizeof data.field)
    TEXT(app_name), TEXT(wu_name), TEXT(result_name), TEXT(user_name), TEXT(team_name);
    NUMBER(int, app_version), NUMBER(int, userid), NUMBER(int, teamid), NUMBER(int, hostid);
    NUMBER(double, ncpus), NUMBER(double, rsc_fpops_est), NUMBER(double, rsc_fpops_bound);
    NUMBER(double, rsc_memory_bound), NUMBER(double, rsc_disk_bound);
    const char *start = strstr(text, "<project_preferences>"), *end_tag = "</project_preferences>";
    if (const char *end = start ? strstr(start, end_tag) : nullptr) {
        data.project_preferences = strndup(start, end + strlen(end_tag) - start);
    }
}

int boinc_get_init_data(APP_INIT_DATA &into) {
    static const APP_INIT_DATA once = [] {
        APP_INIT_DATA data;
        set_defaults(data);
        std::string text;
        if (read_file_string(INIT_DATA_FILE, text) == 0) read_fields(text.c_str(), data);
        if (const char *name = getenv("BOINC_WU_NAME")) safe_strcpy(data.wu_name, name);
        if (*data.result_name == 0) safe_strcpy(data.result_name, data.wu_name);
        return data;
    }();
    return into = once, 0;
}
int boinc_get_init_data_p(APP_INIT_DATA *into) { return boinc_get_init_data(*into); }
int boinc_parse_init_data_file() { return 0; }
