// EXECUTE_COMMAND_LINE and SYSTEM, with gfortran's statuses. Flang's treat each exit code but 0 as
// an error, and do not flush the units first.
#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <sys/wait.h>

#include "descriptors.h"
#include "flang/Runtime/execute.h"

extern "C" void _gfortrani_flush_all_units();

// gfortran's CMDSTAT if the shell cannot be run.
constexpr int SYSTEM_ERROR = 1;

static void store(const Descriptor *integer, int64_t value) {
    // The low bytes come first.
    if (integer == nullptr) return;
    memcpy(integer->OffsetElement(), &value, std::min(sizeof value, integer->ElementBytes()));
}

// A command always ends before this returns, which a program that does not wait cannot tell.
extern "C" void FLANG(ExecuteCommandLine)(const Descriptor &command, bool waits,
                                          const Descriptor *exit_status, const Descriptor *status,
                                          const Descriptor *message, const char *file, int line) {
    char *text = strndup(command.OffsetElement(), command.ElementBytes());
    _gfortrani_flush_all_units();
    int result = text == nullptr ? -1 : system(text);
    free(text);
    // Flang compiles SYSTEM to this call too, with a CMDSTAT of a kind that gfortran refuses.
    if (status != nullptr && status->ElementBytes() == 2) return store(exit_status, result);
    store(status, result < 0 ? SYSTEM_ERROR : 0);
    if (waits && result >= 0) store(exit_status, WEXITSTATUS(result));
    if (result >= 0) return;
    static const char PROBLEM[] = "the sandbox cannot run this command";
    if (status == nullptr) Terminator(file, line).Crash("EXECUTE_COMMAND_LINE: %s", PROBLEM);
    if (message != nullptr) {
        size_t bytes = message->ElementBytes();
        memset(message->OffsetElement(), ' ', bytes);
        memcpy(message->OffsetElement(), PROBLEM, std::min(bytes, strlen(PROBLEM)));
    }
}
