# shellcheck shell=bash disable=SC2034,SC2154
about='events in the trace of a parallel program'
packages=otf2-tools native=/usr/bin/otf2-print
binary=build-backend/otf2-print
build() {
    # configure accepts only three instruction sets.
    ./configure PYTHON=: CPPFLAGS=-D__x86_64__
    make src/otf2_print_usage.h && make -C build-backend otf2-print
}
input() { cp -r "$1"/test/OTF2_Integrity_test/OTF2_Integrity_trace_1/* .; }
job='args = ["-A", "-L", "4", "TestTrace.otf2"]
[[input]]
path = "TestTrace"
files = "input/TestTrace/*"'
