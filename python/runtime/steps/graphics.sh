#!/bin/bash
# Compiles the C libraries of Matplotlib and Pillow. Matplotlib's own build would download them.
. "$HERE/steps/common.sh"

export CFLAGS=-fno-lto CXXFLAGS=-fno-lto
cross_file=$("$MANYHANDS" cc --print-env | sed -n 's/^# meson setup --cross-file //p')

# with_meson NAME OPTION...
with_meson() {
    unpack "$1"
    cross meson setup out --cross-file "$cross_file" --prefix "$PREFIX" --libdir lib -Ddebug=false \
        -Doptimization=2 -Db_ndebug=true --wrap-mode nofallback --auto-features disabled "${@:2}"
    cross ninja -C out -j "$JOBS" install
}

with_meson freetype -Dzlib=system
with_meson sheenbidi -Dunity_mode=enabled

# HarfBuzz compiles much faster as one file.
unpack harfbuzz
"$MANYHANDS" c++ -Os -fno-lto -fno-exceptions -DNDEBUG -DHB_NO_MT -DHAVE_FREETYPE \
    -DHAVE_FT_{GET_TRANSFORM,GET_VAR_BLEND_COORDINATES,DONE_MM_VAR} -I"$PREFIX/include/freetype2" \
    -c src/harfbuzz.cc
llvm-ar-22 rcs "$PREFIX/lib/libharfbuzz.a" harfbuzz.o
install -Dm644 -t "$PREFIX/include/harfbuzz" src/*.h
printf '%s\n' {Name,Description}': harfbuzz' "Libs: -L$PREFIX/lib -lharfbuzz" \
    "Version: $(sed -n 's/^#define HB_VERSION_STRING "\(.*\)"/\1/p' src/hb-version.h)" \
    "Cflags: -I$PREFIX/include/harfbuzz" >"$PREFIX/lib/pkgconfig/harfbuzz.pc"

with_meson raqm -Dsheenbidi=true -Dtests=false

unpack qhull
"$MANYHANDS" cc -Os -fno-lto -w -c src/libqhull_r/*.c
llvm-ar-22 rcs "$PREFIX/lib/libqhull_r.a" ./*.o
install -Dm644 -t "$PREFIX/include/libqhull_r" src/libqhull_r/*.h
printf '%s\n' {Name,Description}': qhull_r' 'Version: 8.0.2' "Libs: -L$PREFIX/lib -lqhull_r" \
    "Cflags: -I$PREFIX/include" >"$PREFIX/lib/pkgconfig/qhull_r.pc"

unpack libjpeg-turbo
cross cmake -B out -G Ninja -DCMAKE_BUILD_TYPE=MinSizeRel -DCMAKE_INSTALL_PREFIX="$PREFIX" \
    -DCMAKE_INSTALL_LIBDIR="$PREFIX/lib" -D{ENABLE_SHARED,WITH_SIMD,WITH_TURBOJPEG}=OFF
cross ninja -C out -j "$JOBS" install
