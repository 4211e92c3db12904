// only: -m64
// `va_list` is an array, so a callee advances its caller's list, and no pointer converts to it.
#include <cstdarg>
#include <cstdio>
#include <string>

static void info(const char *format, va_list values) { vprintf(format, values); }

static void info(const char *format, ...) {
    va_list values;
    va_start(values, format);
    info(format, values);
    va_end(values);
}

static int next(va_list values) { return va_arg(values, int); }

static void digits(int count, ...) {
    va_list values, copy;
    va_start(values, count);
    va_copy(copy, values);
    while (count-- > 0) printf("%d ", next(values));
    printf("%d %zu\n", next(copy), sizeof values);
    va_end(copy);
    va_end(values);
}

int main() {
    char text[] = "text";
    info("%s\n", text);
    info("%s\n", static_cast<void *>(text));
    digits(3, 1, 2, 3);
    puts(std::to_string(2.5).c_str());
}
