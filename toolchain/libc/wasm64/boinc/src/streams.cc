// MFILE and MIOFILE.
#include "parse.h"

MFILE::MFILE() : file(nullptr) {}

int MFILE::open(const char *path, const char *mode) {
    return (file = fopen(path, mode)) ? 0 : ERR_FOPEN;
}
int MFILE::_putchar(char character) { return pending += character, character; }
int MFILE::puts(const char *text) { return write(text, 1, strlen(text)); }
size_t MFILE::write(const void *items, size_t size, size_t count) {
    return pending.append(static_cast<const char *>(items), size * count), count;
}
int MFILE::vprintf(const char *format, va_list values) {
    char *text;
    int length = vasprintf(&text, format, values);
    if (length >= 0) write(text, 1, length), free(text);
    return length;
}
int MFILE::printf(const char *format, ...) {
    va_list values;
    va_start(values, format);
    int length = vprintf(format, values);
    va_end(values);
    return length;
}
int MFILE::flush() {
    bool is_written = file && fwrite(pending.data(), 1, pending.size(), file) == pending.size();
    pending.clear();
    return !is_written ? ERR_FWRITE : fflush(file) ? ERR_FFLUSH : 0;
}
int MFILE::close() {
    if (file == nullptr) return pending.clear(), 0;
    int error = flush();
    fclose(file);
    return file = nullptr, error;
}
long MFILE::tell() const { return file ? ftell(file) : -1; }
void MFILE::get_buf(char *&text, int &length) {
    length = pending.size();
    text = static_cast<char *>(malloc(length + 1));
    if (text != nullptr) memcpy(text, pending.c_str(), length + 1);
    pending.clear();
}

MIOFILE::MIOFILE() : memory_file(), input(""), output(), output_size(), f() {}

int MIOFILE::printf(const char *format, ...) {
    va_list values;
    va_start(values, format);
    int used = output ? strlen(output) : 0;
    int length = memory_file ? memory_file->vprintf(format, values)
                 : f         ? vfprintf(f, format, values)
                             : vsnprintf(output + used, output_size - used, format, values);
    va_end(values);
    return length;
}
int MIOFILE::_getc() { return f ? fgetc(f) : *input ? (unsigned char)*input++ : EOF; }
int MIOFILE::_ungetc(int character) { return f ? ungetc(character, f) : (input--, character); }
bool MIOFILE::eof() { return f ? feof(f) : *input == 0; }
char *MIOFILE::fgets(char *line, int size) {
    if (f != nullptr) return ::fgets(line, size, f);
    // As in BOINC, a buffer's last line is ignored if it has no end.
    const char *end = strchr(input, '\n');
    if (end == nullptr) return nullptr;
    snprintf(line, size, "%.*s", int(end + 1 - input), input);
    return input = end + 1, line;
}

int copy_element_contents(MIOFILE &in, const char *end_tag, std::string &text) {
    text.clear();
    for (int next; (next = in._getc()) != EOF;) {
        if ((text += next).ends_with(end_tag)) return text.erase(text.size() - strlen(end_tag)), 0;
    }
    return ERR_XML_PARSE;
}
int copy_element_contents(MIOFILE &in, const char *end_tag, char *into, int size) {
    std::string text;
    if (int error = copy_element_contents(in, end_tag, text)) return error;
    return strlcpy(into, text.c_str(), size) < size_t(size) ? 0 : ERR_BUFFER_OVERFLOW;
}

static MIOFILE stream_of(FILE *file) {
    MIOFILE stream;
    return stream.init_file(file), stream;
}
int copy_element_contents(FILE *file, const char *end_tag, std::string &text) {
    MIOFILE in = stream_of(file);
    return copy_element_contents(in, end_tag, text);
}
int copy_element_contents(FILE *file, const char *end_tag, char *into, size_t size) {
    MIOFILE in = stream_of(file);
    return copy_element_contents(in, end_tag, into, size);
}
int dup_element_contents(FILE *file, const char *end_tag, char **copy) {
    std::string text;
    if (int error = copy_element_contents(file, end_tag, text)) return error;
    return (*copy = strdup(text.c_str())) ? 0 : ERR_MALLOC;
}

int copy_stream(FILE *in, FILE *out) {
    char block[BUFSIZ];
    while (size_t size = fread(block, 1, sizeof block, in)) {
        if (fwrite(block, 1, size, out) != size) return ERR_FWRITE;
    }
    return ferror(in) ? ERR_FREAD : 0;
}
