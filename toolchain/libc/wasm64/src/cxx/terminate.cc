// The default terminate handler. Unlike libstdc++'s, it writes to the unit's log.
#include <cxxabi.h>

#include <cstdio>
#include <exception>
#include <typeinfo>

#include "../ours.h"

void __gnu_cxx::__verbose_terminate_handler() {
    const std::type_info *type = abi::__cxa_current_exception_type();
    if (type == nullptr) {
        manyhands_report("terminate called without an active exception",
                         "a common cause is a std::thread that was not joined");
        __builtin_abort();
    }
    const char *demangled = abi::__cxa_demangle(type->name(), nullptr, nullptr, nullptr);
    const char *name = demangled != nullptr ? demangled : type->name();
    char text[1024];
    try {
        throw;
    } catch (const std::exception &exception) {
        std::snprintf(text, sizeof text, "%s: %s", name, exception.what());
    } catch (...) {
        std::snprintf(text, sizeof text, "%s", name);
    }
    manyhands_report("terminate called after throwing", text);
    __builtin_abort();
}
