# shellcheck shell=bash disable=SC2034,SC2154
about='arithmetic with big integers and floats'
packages=aribas native=/usr/bin/aribas
binary=src/aribas
build() { make -C src; }
input() {
    cat >numbers.ari <<'END'
set_floatprec(2048).
writeln(exp(pi * sqrt(163))).
writeln(factorial(2000)).
writeln(next_prime(10**300, 0)).
writeln(qs_factorize(2**128 + 1, 0)).
END
}
job='args = ["-b", "numbers.ari"]'
