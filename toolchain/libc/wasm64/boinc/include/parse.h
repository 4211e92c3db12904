/* Reading XML: tag by tag, or by searching a text. */
#ifndef MANYHANDS_BOINC_PARSE_H
#define MANYHANDS_BOINC_PARSE_H
#include <errno.h>
#include <stdlib.h>

#include "error_numbers.h"
#include "miofile.h"
#include "str_util.h"

#define TAG_BUF_LEN 4096

/* `get` and `get_tag` return true at the end of the input. The `parse_` functions return true if
 * the current tag has that name, and they could read its element. */
struct XML_PARSER {
    char parsed_tag[TAG_BUF_LEN];
    bool is_tag;
    MIOFILE *f;

    BOINC_OWN_LAYOUT XML_PARSER(MIOFILE *input);
    void init(MIOFILE *input) { f = input; }
    bool get(char *text, int size, bool &is_markup, char *attributes = 0, int attributes_size = 0);
    bool get_tag(char *attributes = 0, int size = 0);
    bool match_tag(const char *name) { return strcmp(parsed_tag, name) == 0; }
    bool parse_start(const char *name);
    bool parse_string(const char *name, std::string &value);
    bool parse_str(const char *name, char *value, int size);
    bool parse_bool(const char *name, bool &value);
    bool parse_int(const char *name, int &value);
    bool parse_long(const char *name, long &value);
    bool parse_ulong(const char *name, unsigned long &value);
    bool parse_ulonglong(const char *name, unsigned long long &value);
    bool parse_double(const char *name, double &value);
    int element_contents(const char *end_tag, char *text, int size);
    void skip_unexpected(const char *name, bool is_verbose, const char *place);
    void skip_unexpected(bool is_verbose = false, const char *place = "") {
        skip_unexpected(parsed_tag, is_verbose, place);
    }
};

/* Here `tag` includes its angle brackets, but `name` does not. */
bool match_tag(const std::string &text, const char *tag);
bool parse_int(const char *text, const char *tag, int &value);
bool parse_double(const char *text, const char *tag, double &value);
bool parse_str(const char *text, const char *tag, std::string &value);
bool parse_str(const char *text, const char *tag, char *value, int size);
bool parse_bool(const char *text, const char *name, bool &value);
void parse_attr(const char *text, const char *name, char *value, int size);
int copy_element_contents(FILE *in, const char *end_tag, std::string &text);
int copy_element_contents(FILE *in, const char *end_tag, char *text, size_t size);
int dup_element_contents(FILE *in, const char *end_tag, char **text);
int copy_stream(FILE *in, FILE *out);
void xml_escape(const char *text, char *into, int size);
void xml_unescape(std::string &text);
void xml_unescape(char *text);
bool boinc_is_finite(double value);
#define boinc_strtoull strtoull
#endif
