# shellcheck shell=sh
zlib=$(gcc -print-file-name=libz.a)
cmake -S . -B build -DCMAKE_BUILD_TYPE=Release -DCMAKE_INSTALL_PREFIX="$PREFIX" \
    -DCMAKE_C_FLAGS_RELEASE=-DNDEBUG -DCMAKE_CXX_FLAGS_RELEASE=-DNDEBUG -DHDF5_BUILD_CPP_LIB=ON \
    -DBUILD_TESTING=OFF -DHDF5_BUILD_EXAMPLES=OFF -DHDF5_BUILD_TOOLS=OFF -DHDF5_BUILD_UTILS=OFF \
    -DHDF5_ENABLE_SZIP_SUPPORT=OFF -DHDF5_DISABLE_COMPILER_WARNINGS=ON \
    -DHDF5_ENABLE_EMBEDDED_LIBINFO=OFF -DHDF5_INSTALL_CMAKE_DIR=lib/cmake/hdf5
cmake --build build
cmake --install build
cd "$DESTDIR$PREFIX" || exit
rm -f bin/*
# Like the shared library of a distribution, `-lhdf5` also brings what it depends on.
ar qLs lib/libhdf5.a "$zlib"
# Debian's names, which many Makefiles use.
ln -s libhdf5.a lib/libhdf5_serial.a
for part in hl cpp hl_cpp; do ln -s "libhdf5_$part.a" "lib/libhdf5_serial_$part.a"; done

# Without shared libraries, HDF5's own scripts and pkg-config files do not work.
libraries='-lhdf5_hl_cpp -lhdf5_cpp -lhdf5_hl -lhdf5'
for name in hdf5 hdf5-serial hdf5_hl hdf5_cpp hdf5_hl_cpp; do
    printf 'Name: %s\nDescription: HDF5\nVersion: 1.14.5\nCflags: -I%s\nLibs: -L%s %s\n' \
        "$name" "$PREFIX/include" "$PREFIX/lib" "$libraries" >"lib/pkgconfig/$name.pc"
done
for pair in h5cc:gcc h5c++:g++; do
    {
        printf '#!/bin/sh\ncompiler=%s\n' "${pair#*:}"
        printf 'libraries="-L%s/lib %s"\n' "$PREFIX" "$libraries"
        printf 'headers=-I%s/include settings=%s/lib/libhdf5.settings\n' "$PREFIX" "$PREFIX"
        cat <<'END'
case " $* " in *" -c "* | *" -E "* | *" -M "* | *" -MM "*) libraries= ;; esac
case $1 in
-show) echo $compiler $headers $libraries ;;
-showconfig) cat $settings ;;
*) exec $compiler "$@" $headers $libraries ;;
esac
END
    } >"bin/${pair%:*}"
    chmod +x "bin/${pair%:*}"
done
