# shellcheck shell=bash disable=SC2034,SC2154
about="Student's t test of samples"
packages=ministat native=/usr/bin/ministat
binary=ministat
# The upstream source is for FreeBSD.
patched=yes
build() { make; }
input() {
    for seed in 1 2 3; do
        awk -v seed=$seed 'BEGIN {
            srand(seed)
            for (i = 0; i < 100000; i++) print rand() + rand() + rand() + seed / 100
        }' >sample$seed
    done
}
job='args = ["-n", "-c", "99", "sample1", "sample2", "sample3"]'
