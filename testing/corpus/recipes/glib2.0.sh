# shellcheck shell=bash disable=SC2034,SC2154
packages=meson libraries=zlib needs='pcre2 libffi'
build() {
    meson setup --cross-file "$("${MANYHANDS:-manyhands}" cc --print-env | sed -n '$s/.* //p')" \
        -Dtests=false -Dnls=disabled -Dselinux=disabled -Dlibmount=disabled build
    ninja -j1 -C build glib/libglib-2.0.a gthread/libgthread-2.0.a
    cp build/meson-uninstalled/g{lib,thread}-2.0-uninstalled.pc "$prefix/lib/pkgconfig"
}
