// `std::stoi`, `std::stod` and their relatives, with libstdc++'s `what()`. Those of a libc++
// without exceptions would leak their message each time they throw.
#include "config.h"

#include <cerrno>
#include <climits>
#include <cstdlib>
#include <stdexcept>
#include <string>

#include "raise.h"

using std::string;

template <class Parse, class... Base>
static auto convert(const char *name, Parse parse, const string &text, size_t *used, Base... base) {
    int saved = errno;
    errno = 0;
    char *end;
    auto value = parse(text.c_str(), &end, base...);
    bool is_out_of_range = errno == ERANGE;
    if (errno == 0) errno = saved;
    if (end == text.c_str()) raise_exception<std::invalid_argument>(name);
    if (is_out_of_range) raise_exception<std::out_of_range>(name);
    if (used != nullptr) *used = end - text.c_str();
    return value;
}

static int parse_int(const char *text, char **end, int base) {
    long long value = strtoll(text, end, base);
    if (value < INT_MIN || value > INT_MAX) errno = ERANGE;
    return static_cast<int>(value);
}

// The driver finds the symbols to wrap in this text, so a macro cannot build their names.
extern "C" {
int __wrap__ZNSt3__24stoiERKNS_12basic_stringIcNS_11char_traitsIcEENS_9allocatorIcEEEEPmi(
    const string &text, size_t *used, int base) {
    return convert("stoi", parse_int, text, used, base);
}
long __wrap__ZNSt3__24stolERKNS_12basic_stringIcNS_11char_traitsIcEENS_9allocatorIcEEEEPmi(
    const string &text, size_t *used, int base) {
    return convert("stol", strtol, text, used, base);
}
unsigned long
__wrap__ZNSt3__25stoulERKNS_12basic_stringIcNS_11char_traitsIcEENS_9allocatorIcEEEEPmi(
    const string &text, size_t *used, int base) {
    return convert("stoul", strtoul, text, used, base);
}
long long __wrap__ZNSt3__25stollERKNS_12basic_stringIcNS_11char_traitsIcEENS_9allocatorIcEEEEPmi(
    const string &text, size_t *used, int base) {
    return convert("stoll", strtoll, text, used, base);
}
unsigned long long
__wrap__ZNSt3__26stoullERKNS_12basic_stringIcNS_11char_traitsIcEENS_9allocatorIcEEEEPmi(
    const string &text, size_t *used, int base) {
    return convert("stoull", strtoull, text, used, base);
}
float __wrap__ZNSt3__24stofERKNS_12basic_stringIcNS_11char_traitsIcEENS_9allocatorIcEEEEPm(
    const string &text, size_t *used) {
    return convert("stof", strtof, text, used);
}
double __wrap__ZNSt3__24stodERKNS_12basic_stringIcNS_11char_traitsIcEENS_9allocatorIcEEEEPm(
    const string &text, size_t *used) {
    return convert("stod", strtod, text, used);
}
long double __wrap__ZNSt3__25stoldERKNS_12basic_stringIcNS_11char_traitsIcEENS_9allocatorIcEEEEPm(
    const string &text, size_t *used) {
    return convert("stold", strtold, text, used);
}
}
