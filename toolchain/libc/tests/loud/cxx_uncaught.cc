// An exception that no handler takes is named in the log.
// log: terminate called after throwing: std::invalid_argument: stod
// fails
#include <stdexcept>
#include <string>

int main() {
    try {
        return std::stod("missing") > 0;
    } catch (const std::out_of_range &) {
        return 0;
    }
}
