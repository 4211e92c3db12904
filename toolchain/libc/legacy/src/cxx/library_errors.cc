// Throws the exceptions of a libc++ that was built without exceptions.
//
// Where it would throw, such a libc++ calls `__libcpp_verbose_abort` with the message "TYPE was
// thrown in -fno-exceptions mode", followed by the constructor's arguments.
#include "config.h"

#include <cstdarg>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <stdexcept>
#include <system_error>

#include "raise.h"

static void throw_if_named(const char *format, va_list arguments) {
    const char *end = strstr(format, " was thrown in -fno-exceptions mode");
    if (end == nullptr) return;
    auto is = [=](const char *type) {
        return format + strlen(type) == end && strncmp(format, type, end - format) == 0;
    };
    if (is("bad_alloc")) raise_exception<std::bad_alloc>();
    if (is("bad_array_new_length")) raise_exception<std::bad_array_new_length>();
    if (is("bad_cast")) raise_exception<std::bad_cast>();

    int code = strstr(end, "%i") != nullptr ? va_arg(arguments, int) : 0;
    if (strstr(end, "%s") == nullptr) return;
    const char *message = va_arg(arguments, const char *);
    if (is("invalid_argument")) raise_exception<std::invalid_argument>(message);
    if (is("length_error")) raise_exception<std::length_error>(message);
    if (is("out_of_range")) raise_exception<std::out_of_range>(message);
    if (is("overflow_error")) raise_exception<std::overflow_error>(message);
    if (is("runtime_error")) raise_exception<std::runtime_error>(message);
    if (is("system_error") && code != 0) {
        raise_exception<std::system_error>(std::error_code(code, std::generic_category()), message);
    }
    if (is("ios_base::failure") && manyhands_throw_ios_failure != nullptr) {
        manyhands_throw_ios_failure(message);
    }
}

// Named by its symbol, because the header declares it `noexcept`.
[[noreturn]] OURS void verbose_abort(const char *format, ...) __asm__(
    "_ZN" MANGLED_STD "22__libcpp_verbose_abortEPKcz");

void verbose_abort(const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    throw_if_named(format, arguments);
    va_end(arguments);
    va_start(arguments, format);
    vfprintf(stderr, format, arguments);
    va_end(arguments);
    abort();
}
