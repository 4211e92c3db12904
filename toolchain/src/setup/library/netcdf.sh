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
# Only a build with CMake installs these files, which `find_package(netCDF)` reads.
mkdir -p "$DESTDIR$PREFIX/lib/cmake/netCDF"
cd "$DESTDIR$PREFIX/lib/cmake/netCDF" || exit
cat >netCDFConfig.cmake <<END
set(netCDF_INSTALL_PREFIX "$PREFIX")
set(netCDF_INCLUDE_DIR "$PREFIX/include")
set(netCDF_LIB_DIR "$PREFIX/lib")
set(netCDF_LIBRARIES netCDF::netcdf)
set(netCDF_HAS_NC4 yes)
set(netCDF_HAS_HDF5 yes)
if(NOT TARGET netCDF::netcdf)
  add_library(netCDF::netcdf STATIC IMPORTED)
  set_target_properties(netCDF::netcdf PROPERTIES IMPORTED_LOCATION "$PREFIX/lib/libnetcdf.a"
    INTERFACE_INCLUDE_DIRECTORIES "$PREFIX/include")
endif()
END
cat >netCDFConfigVersion.cmake <<END
set(PACKAGE_VERSION ${PREFIX##*netcdf-})
if(PACKAGE_FIND_VERSION VERSION_LESS_EQUAL PACKAGE_VERSION)
  set(PACKAGE_VERSION_COMPATIBLE TRUE)
endif()
END
