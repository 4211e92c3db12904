// The functions of str_util.h and util.h that touch no file.
#include <chrono>
#include <cmath>

#include "error_numbers.h"
#include "str_util.h"
#include "util.h"

using std::string;

static const char SPACES[] = " \t\n\v\f\r";

void strip_whitespace(string &text) {
    text.erase(text.find_last_not_of(SPACES) + 1).erase(0, text.find_first_not_of(SPACES));
}
void strip_whitespace(char *text) {
    string copy = text;
    strip_whitespace(copy);
    strcpy(text, copy.c_str());
}
void downcase_string(char *text) {
    for (; *text != 0; text++) *text = tolower((unsigned char)*text);
}
void downcase_string(string &text) { downcase_string(text.data()); }
bool starts_with(const string &text, const string &prefix) { return text.starts_with(prefix); }
bool ends_with(const string &text, const string &suffix) { return text.ends_with(suffix); }

std::vector<string> split(string text, char separator) {
    std::vector<string> parts;
    for (size_t start = 0; start < text.size(); start += parts.back().size() + 1) {
        parts.push_back(text.substr(start, text.find(separator, start) - start));
    }
    return parts;
}

void strcpy_overlap(char *to, const char *from) { memmove(to, from, strlen(from) + 1); }

int string_substitute(const char *text, char *into, int size, const char *old, const char *with) {
    string result;
    for (const char *found; *old != 0 && (found = strstr(text, old)); text = found + strlen(old)) {
        result.append(text, found).append(with);
    }
    return strlcpy(into, (result + text).c_str(), size) < size_t(size) ? 0 : ERR_BUFFER_OVERFLOW;
}

int path_to_filename(string path, string &name) {
    if (path.empty() || path.ends_with('/')) return path.empty() ? -1 : -2;
    return name = path.substr(path.rfind('/') + 1), 0;
}

// A word that starts with a quotation mark ends at the next one of that kind.
int parse_command_line(char *line, char **words) {
    int count = 0;
    while (*(line += strspn(line, SPACES)) != 0) {
        const char *ends = *line == '"' ? "\"" : *line == '\'' ? "'" : SPACES;
        words[count++] = line += ends != SPACES;
        if (*(line += strcspn(line, ends)) != 0) *line++ = 0;
    }
    return words[count] = nullptr, count;
}

const char *boincerror(int number) {
    static char text[32];
    snprintf(text, sizeof text, "BOINC error %d", number);
    return text;
}

char *time_to_string(double seconds) {
    static char text[32];
    time_t time = seconds;
    strftime(text, sizeof text, "%d-%b-%Y %H:%M:%S", gmtime(&time));
    return text;
}

// The Box-Muller transform gives two numbers at a time.
double rand_normal() {
    static double radius, angle;
    static bool is_first;
    if (!(is_first = !is_first)) return radius * sin(angle);
    radius = sqrt(-2 * log(drand()));
    angle = 2 * M_PI * drand();
    return radius * cos(angle);
}

double dtime() {
    using namespace std::chrono;
    return duration<double>(system_clock::now().time_since_epoch()).count();
}
double dday() { return floor(dtime() / SECONDS_PER_DAY) * SECONDS_PER_DAY; }

void boinc_sleep(double seconds) {
    timespec span = {time_t(seconds), long(fmod(seconds, 1) * 1e9)};
    nanosleep(&span, nullptr);
}
void boinc_crash() { abort(); }
