# shellcheck shell=bash disable=SC2034,SC2154
about='statistics of a database'
packages='apophenia-bin autoconf-archive automake gnulib libgsl-dev libtool'
native=/usr/bin/apop_plot_query
binary=cmd/apop_plot_query libraries=gsl needs=sqlite3
build() {
    ACLOCAL_PATH=/usr/share/gnulib/m4 autoreconf -fi
    ./configure --with-mysql=no --with-sqlite3="$prefix"
    make -C transform && make -C model && make libapophenia.la && make -C cmd apop_plot_query
}
input() {
    awk 'BEGIN {
        srand(1)
        print "site,x"
        for (i = 0; i < 100000; i++) print int(rand() * 200) "," rand() + rand() ^ 2
    }' | apop_text_to_db - samples samples.db
}
# Without -f, it starts Gnuplot.
job='args = ["-n", "-f", "-", "-d", "samples.db", "-q",
    "select site, avg(x), stddev(x), skew(x), kurt(x), sum(log(x)) from samples group by site"]'
