# shellcheck shell=bash disable=SC2034,SC2154
about='computer algebra'
packages='xcas autoconf automake libtool bison flex autopoint' native=/usr/bin/icas
binary=src/icas libraries=gmp
build() {
    # Debian's archive lacks these folders, which configure.ac names.
    for folder in debian debianold doc/fr doc/el/tutoriel doc/el/casinter; do
        mkdir -p $folder && touch $folder/Makefile.am
    done
    autoreconf -fi
    ./configure --disable-shared --disable-gui --disable-fltk --disable-micropy --disable-quickjs
    make -C src input_parser.cc icas
}
input() {
    printf '%s;\n' 'factor(expand((x+y+z+1)^12-1))' 'integrate(1/(x^6+1),x)' 'ifactor(2^128+1)' \
        'series(tan(sin(x))-sin(tan(x)),x=0,25)' 'det(hilbert(40))' >algebra.cas
}
job='args = ["algebra.cas"]'
