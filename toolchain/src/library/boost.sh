# shellcheck shell=sh disable=SC2046,SC2086
# The build tool runs on this machine.
(cd tools/build/src/engine && CXXFLAGS=-O0 ./build.sh --cxx="$CXX_FOR_BUILD" cxx)
echo 'using clang : : c++ : <archiver>ar <ranlib>ranlib ;' >user-config.jam
# The other libraries need assembly, MPI, Python or ICU, or take very long to build.
libraries='atomic chrono container date_time exception filesystem graph iostreams program_options
    random regex serialization system thread timer'
tools/build/src/engine/b2 install --user-config=user-config.jam --prefix="$DESTDIR$PREFIX" \
    -j"$(getconf _NPROCESSORS_ONLN)" --layout=system --disable-icu toolset=clang target-os=linux \
    variant=release link=static threading=multi pch=off cflags=-fno-lto \
    $(printf -- '--with-%s ' $libraries)
