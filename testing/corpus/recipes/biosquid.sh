# shellcheck shell=bash disable=SC2034,SC2154
about='weights of the sequences in an alignment'
packages='biosquid autoconf' native=/usr/bin/weight
binary=weight
build() { autoconf && ./configure && make weight; }
input() {
    awk 'BEGIN {
        srand(1)
        print "# STOCKHOLM 1.0"
        for (i = 0; i < 400; i++) {
            parent = int(rand() * i)
            for (j = 1; j <= 400; j++)
                if (i && rand() > 0.1) s[i] = s[i] substr(s[parent], j, 1)
                else s[i] = s[i] substr("ACDEFGHIKLMNPQRSTVWY-", 1 + int(rand() * 21), 1)
            print "protein" i, s[i]
        }
        print "//"
    }' >family.sto
}
job='args = ["-o", "weighted.sto", "family.sto"]
outputs = ["weighted.sto"]'
