# shellcheck shell=bash disable=SC2034,SC2154
about='polynomial approximation of functions'
packages='sollya automake bison flex gnulib libtool' native=/usr/bin/sollya
binary=sollya needs='fplll libxml2 mpfi'
build() {
    ACLOCAL_PATH=/usr/share/gnulib/m4 autoreconf -fi
    ./configure --with-xml2-config="$prefix/bin/xml2-config"
    make SUBDIRS= man_MANS=
}
input() {
    echo 'f = log(1 + exp(x)); domain = [-1; 1];
        p = remez(f, 14, domain); p; dirtyinfnorm(p - f, domain);
        q = fpminimax(exp(x), 10, [|D...|], domain); q; supnorm(q, exp(x), domain, absolute, 1b-20);
        quit;' >fit.sollya
}
job='args = ["fit.sollya"]'
