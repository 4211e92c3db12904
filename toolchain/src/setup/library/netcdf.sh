# shellcheck shell=sh disable=SC2086
# The sandbox has no network and loads no plugins. The archive has the files that m4 would write.
./configure $AUTOCONF_OPTIONS --disable-remote-functionality --disable-dap --disable-byterange \
    --disable-nczarr --disable-plugins --disable-libxml2 --disable-mmap --disable-utilities \
    --disable-testsets --disable-examples --disable-filter-testing --disable-filter-bz2 NC_M4=false
touch libsrc/*.c libsrc/netcdf.3
make install
# Like the shared library of a distribution, `-lnetcdf` also brings what it depends on.
for name in hdf5_hl hdf5; do
    ar qLs "$DESTDIR$PREFIX/lib/libnetcdf.a" "$(gcc -print-file-name="lib$name.a")"
done
