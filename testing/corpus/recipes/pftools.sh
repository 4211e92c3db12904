# shellcheck shell=bash disable=SC2034,SC2154
about='search of protein sequences with a profile'
packages='cmake gfortran' binary=build/src/Fortran/pfsearch libraries=zlib
build() { cmake -B build -DUSE_PCRE2=OFF && make -C build pfsearch; }
input() {
    cp "$(find "$1/tests" -name sh3.prf | head -n 1)" .
    python3 - >proteins.fa <<'END'
import random
random.seed(1)
for number in range(12000):
    print(f">P{number}", "".join(random.choices("ACDEFGHIKLMNPQRSTVWY", k=400)), sep="\n")
END
}
job='args = ["-f", "-C", "5.0", "sh3.prf", "proteins.fa"]'
