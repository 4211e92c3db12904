# shellcheck shell=bash disable=SC2034,SC2154
about='factoring with elliptic curves'
packages=libgmp-dev libraries=gmp
binary=ecm
build() {
    autoreconf -fi
    if [ "$machine" = grid ]; then
        ./configure --disable-asm-redc
    else
        ./configure --disable-shared && make -C x86_64
    fi
    make ecm
}
input() { cp "$1"/c155 .; }
job='
args = ["-q", "-sigma", "0:7", "250000"]
stdin = { file = "input/c155" }'
