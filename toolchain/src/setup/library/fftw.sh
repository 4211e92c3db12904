# shellcheck shell=sh disable=SC2086,SC2103,SC2164
for precision in --disable-float --enable-float; do
    mkdir "build$precision"
    cd "build$precision"
    ../configure $AUTOCONF_OPTIONS $precision --enable-threads --disable-doc
    make
    make install
    cd ..
done
