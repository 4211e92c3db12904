# shellcheck shell=bash disable=SC2034,SC2154
# The library is assembly. GLib's setup requires its description, although only GObject links it.
build() { ./configure --prefix="$prefix" --disable-builddir && make install-pkgconfigDATA; }
