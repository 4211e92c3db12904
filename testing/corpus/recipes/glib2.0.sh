# shellcheck shell=bash disable=SC2034,SC2154
packages=meson libraries=zlib needs='pcre2 libffi'
build() {
    meson setup --cross-file "$("${MANYHANDS:-manyhands}" cc --print-env | sed -n '$s/.* //p')" \
        --prefix="$prefix" --libdir=lib -Dtests=false -Dnls=disabled -Dselinux=disabled \
        -Dlibmount=disabled build
    ninja -j1 -C build glib/libglib-2.0.a gthread/libgthread-2.0.a
    # `meson install` would build GObject and GIO too.
    cp build/{glib,gthread}/libg*-2.0.a "$prefix/lib"
    cp build/meson-private/g{lib,thread}-2.0.pc "$prefix/lib/pkgconfig"
    install -Dt "$prefix/include/glib-2.0" glib/glib.h build/glib/glibconfig.h
    cp --parents glib/*.h glib/deprecated/*.h "$prefix/include/glib-2.0"
}
