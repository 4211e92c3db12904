# shellcheck shell=bash disable=SC2034,SC2154
# Only the libraries.
build() {
    ./configure --prefix="$prefix" --without-{x,java,hpdf,pngdriver,mysql,postgresql,axis2c}
    for folder in plplot ajax nucleus; do make -C $folder install; done
}
