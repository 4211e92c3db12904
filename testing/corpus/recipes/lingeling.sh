# shellcheck shell=bash disable=SC2034,SC2154
build() { ./configure && make liblgl.a && install -Dt "$prefix/lingeling" lglib.h liblgl.a; }
