# shellcheck shell=sh disable=SC2086
# Debian's archive lacks parts of the manual.
echo 'all install:' >doc/Makefile.in
# These generators give other numbers for large seeds unless the seeding has 64 bits.
edit() { sed "$2" "$1" >edited && mv edited "$1"; }
if [ "${MANYHANDS_CC_M32:-}" = 1 ]; then
    edit rng/ran3.c 's/(M_SEED - s)/(M_SEED - (unsigned long long) s)/'
    edit rng/ranlux.c 's/long int seed;/long long seed;/; s/long int k = seed/long long k = seed/'
    edit rng/uni.c 's/s = 2 \* s + 1;/s = s < m1 ? 2 * s + 1 : m1;/'
    edit rng/zuf.c 's/long int ij =/long long ij =/'
fi
./configure $AUTOCONF_OPTIONS
make
make install
