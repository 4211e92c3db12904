# shellcheck shell=bash disable=SC2034,SC2154
about='arbitrary precision arithmetic'
packages='bc ed' native=/usr/bin/bc
binary=bc/bc
# The build runs a first version of bc to compile the math library.
build() { ./configure && make -C lib && MANYHANDS_CC_TRIAL=1 make -C bc; }
input() { echo 'scale = 600; 4 * a(1); e(1); l(2); s(1); j(2, 3); sqrt(2); 3 ^ 5000' >sums.b; }
job='args = ["-l", "sums.b"]'
