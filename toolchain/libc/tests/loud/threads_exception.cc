// An exception ends the program where it leaves its thread, and the creator cannot catch it.
// log: terminate called after throwing: std::runtime_error: lost
// fails
#include <stdexcept>
#include <thread>

int main() {
    try {
        std::thread([] { throw std::runtime_error("lost"); }).join();
    } catch (...) {
    }
}
