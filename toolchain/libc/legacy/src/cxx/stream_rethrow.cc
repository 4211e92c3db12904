// Rethrows the exception that a stream caught, if its exception mask asks for that. A libc++
// without exceptions only sets the state bit.
#include "config.h"

#include <ios>

extern "C" {
void __real__ZNSt3__28ios_base33__set_badbit_and_consider_rethrowEv(std::ios_base *stream);
void __real__ZNSt3__28ios_base34__set_failbit_and_consider_rethrowEv(std::ios_base *stream);

void __wrap__ZNSt3__28ios_base33__set_badbit_and_consider_rethrowEv(std::ios_base *stream) {
    __real__ZNSt3__28ios_base33__set_badbit_and_consider_rethrowEv(stream);
    if (stream->exceptions() & std::ios_base::badbit) throw;
}

void __wrap__ZNSt3__28ios_base34__set_failbit_and_consider_rethrowEv(std::ios_base *stream) {
    __real__ZNSt3__28ios_base34__set_failbit_and_consider_rethrowEv(stream);
    if (stream->exceptions() & std::ios_base::failbit) throw;
}
}
