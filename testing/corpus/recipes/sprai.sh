# shellcheck shell=bash disable=SC2034,SC2154
about='consensus of long sequencing reads'
packages=sprai native=/usr/lib/sprai/myrealigner
binary=myrealigner
build() { make myrealigner; }
# Each line is a column of an alignment of 12 reads.
input() {
    awk 'function base() { return substr("ACGT-", 1 + int(rand() * 5), 1) }
    BEGIN {
        srand(1)
        print "%read"
        for (i = 0; i < 10000; i++) {
            truth = base()
            for (j = 0; j < 12; j++) printf "%s", rand() < 0.15 ? base() : truth
            print ""
        }
        print ""
    }' >reads.vertical
}
job='args = ["-f", "-B", "11", "-b", "3", "-d", "0.5", "reads.vertical"]
memory = "1 GiB"'
