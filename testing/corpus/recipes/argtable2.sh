# shellcheck shell=bash disable=SC2034,SC2154
build() { ./configure --prefix="$prefix" && make -C src install; }
