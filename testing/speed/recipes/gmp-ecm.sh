# shellcheck shell=bash disable=SC2034,SC2154
about='factoring with elliptic curves'
packages=libgmp-dev libraries=gmp
binary=ecm
build() {
    # Debian's archive lacks the folders for Visual Studio.
    sed -i '/build\.v[cs]/d' configure.ac
    sed -i 's/ build\.v[cs][0-9]*//g' Makefile.am
    autoreconf -fi
    ./configure --disable-shared
    if [ -e x86_64/Makefile ] && [ "$machine" != grid ]; then make -C x86_64; fi
    make ecm
}
input() { cp "$1"/c155 .; }
job='
args = ["-q", "-sigma", "0:7", "250000"]
stdin = { file = "input/c155" }'
