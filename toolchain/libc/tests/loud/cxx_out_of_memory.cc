// A program without handlers ends where the library throws, and the log names the exception.
// flags: -fno-exceptions
// log: terminate called after throwing: std::bad_alloc
// fails
#include <cstdint>
#include <new>

int main() {
    volatile std::size_t huge = SIZE_MAX - 4096;
    void *volatile memory = operator new(huge);
    operator delete(memory);
}
