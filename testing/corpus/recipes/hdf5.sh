# shellcheck shell=bash disable=SC2034,SC2154
# The build runs programs that describe the number formats.
build() {
    ./configure --prefix="$prefix" --disable-{tests,tools,hl} --without-{zlib,szlib}
    MANYHANDS_CC_TRIAL=1 make -C src install
}
