/* Finding a GPU, which always fails. */
#ifndef MANYHANDS_BOINC_BOINC_OPENCL_H
#define MANYHANDS_BOINC_BOINC_OPENCL_H
typedef struct _cl_device_id *cl_device_id;
typedef struct _cl_platform_id *cl_platform_id;

int boinc_get_opencl_ids(cl_device_id *device, cl_platform_id *platform);
int boinc_get_opencl_ids(int count, char **arguments, int type, cl_device_id *device,
                         cl_platform_id *platform);
#endif
