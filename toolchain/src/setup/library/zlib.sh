# shellcheck shell=sh disable=SC2086
CHOST=wasm32-unknown-linux-gnu ./configure --static --prefix="$PREFIX"
make libz.a
make install
