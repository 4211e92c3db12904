# shellcheck shell=bash disable=SC2034,SC2154
about='plots of data'
packages=plotutils native=/usr/bin/graph
binary=graph/graph
build() {
    ./configure --without-x --without-libpng
    make -C lib && make -C libplot && make -C graph
}
input() { ode <"$1"/ode-examples/lorenz.ode >lorenz.txt; }
job='args = ["-T", "pnm", "--bitmap-size", "1200x1200", "-C", "-W", "0.002",
    "-L", "Lorenz", "lorenz.txt"]'
