#include <netcdf.h>
#include <stdio.h>

enum { DAYS = 50, STATIONS = 40 };

static int round_trip(int format) {
    static double rain[DAYS][STATIONS];
    static float read[DAYS][STATIONS];
    size_t start[] = {0, 0}, count[] = {DAYS, STATIONS};
    int file, axes[2], variable;
    for (int at = 0; at < DAYS * STATIONS; at++) rain[at / STATIONS][at % STATIONS] = at / 7.0;
    int error = nc_create("rain.nc", format, &file) ||
                nc_def_dim(file, "day", NC_UNLIMITED, &axes[0]) ||
                nc_def_dim(file, "station", STATIONS, &axes[1]) ||
                nc_def_var(file, "rain", NC_FLOAT, 2, axes, &variable) ||
                (format == NC_NETCDF4 && nc_def_var_deflate(file, variable, 1, 1, 3)) ||
                nc_enddef(file) || nc_put_vara_double(file, variable, start, count, *rain) ||
                nc_close(file) || nc_open("rain.nc", NC_NOWRITE, &file) ||
                nc_get_var_float(file, variable, *read) || nc_close(file);
    printf("%d %.9g\n", format, read[DAYS - 1][3]);
    // The file names the versions of the libraries.
    return error || remove("rain.nc");
}

int main(void) { return round_trip(0) || round_trip(NC_64BIT_DATA) || round_trip(NC_NETCDF4); }
