/* A stream on a file, an MFILE or a buffer. */
#ifndef MANYHANDS_BOINC_MIOFILE_H
#define MANYHANDS_BOINC_MIOFILE_H
#include "mfile.h"

class MIOFILE {
    MFILE *memory_file;
    const char *input;
    char *output;
    int output_size;

public:
    FILE *f;

    BOINC_OWN_LAYOUT MIOFILE();
    void init_file(FILE *file) { f = file; }
    void init_mfile(MFILE *file) { memory_file = file; }
    void init_buf_read(const char *text) { input = text; }
    void init_buf_write(char *text, int size) { output = text, output_size = size, *text = 0; }
    int printf(const char *format, ...);
    char *fgets(char *line, int size);
    int _getc();
    int _ungetc(int character);
    bool eof();
};

int copy_element_contents(MIOFILE &in, const char *end_tag, std::string &text);
int copy_element_contents(MIOFILE &in, const char *end_tag, char *text, int size);
#endif
