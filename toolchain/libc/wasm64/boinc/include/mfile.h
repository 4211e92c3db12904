/* An output file that is written only by `flush` and `close`. */
#ifndef MANYHANDS_BOINC_MFILE_H
#define MANYHANDS_BOINC_MFILE_H
#include <cstdarg>
#include <cstdio>
#include <string>

#include "linkage.h"

class MFILE {
    std::string pending;
    FILE *file;

public:
    BOINC_OWN_LAYOUT MFILE();
    int open(const char *path, const char *mode);
    int _putchar(char character);
    int puts(const char *text);
    int printf(const char *format, ...);
    int vprintf(const char *format, va_list values);
    size_t write(const void *items, size_t size, size_t count);
    int flush();
    int close();
    long tell() const;

    /* Hands the unwritten text to the caller, who must free it. */
    void get_buf(char *&text, int &length);
};
#endif
