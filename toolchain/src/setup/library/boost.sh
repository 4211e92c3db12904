# shellcheck shell=sh
# The other compiled libraries need assembly, MPI, Python or ICU, or take very long to build.
libraries='atomic;chrono;container;date_time;exception;filesystem;graph;headers;iostreams;json'
libraries="$libraries;program_options;random;regex;serialization;system;test;thread;timer"
cmake -S . -B build -DCMAKE_BUILD_TYPE=Release -DCMAKE_INSTALL_PREFIX="$PREFIX" \
    -DCMAKE_INSTALL_LIBDIR=lib -DBOOST_INCLUDE_LIBRARIES="$libraries" \
    -DBOOST_IOSTREAMS_ENABLE_LZMA=OFF -DBOOST_IOSTREAMS_ENABLE_ZSTD=OFF
cmake --build build
cmake --install build
for headers in libs/*/include/boost libs/numeric/*/include/boost; do
    cp -R "$headers" "$DESTDIR$PREFIX/include"
done
# These have only headers by now, but Makefiles still link them.
for name in system regex; do ar rc "$DESTDIR$PREFIX/lib/libboost_$name.a"; done
