/* Text. */
#ifndef MANYHANDS_BOINC_STR_UTIL_H
#define MANYHANDS_BOINC_STR_UTIL_H
#include <string>
#include <vector>

#include "str_replace.h"

#define safe_strcpy(array, text) strlcpy(array, text, sizeof(array))
#define safe_strcat(array, text) strlcat(array, text, sizeof(array))

void strip_whitespace(std::string &text);
void strip_whitespace(char *text);
void downcase_string(std::string &text);
void downcase_string(char *text);
bool starts_with(const std::string &text, const std::string &prefix);
bool ends_with(const std::string &text, const std::string &suffix);
std::vector<std::string> split(std::string text, char separator);
void strcpy_overlap(char *to, const char *from);
int string_substitute(const char *text, char *into, int size, const char *old, const char *with);
int path_to_filename(std::string path, std::string &name);
char *time_to_string(double time);

/* Splits `line` in place, and returns the number of words. */
int parse_command_line(char *line, char **words);
#endif
