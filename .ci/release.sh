#!/usr/bin/env bash
# For a commit with a tag such as v1.2.0: packages and wheels for Linux and Windows, in
# target/packages. Arguments go to deploy/release.sh.
# RELEASE_KEY names the file of minisign's secret key; without it nothing is signed.
# With SIGN_KEY, the Windows programs are signed too: see deploy/windows/sign.sh.
set -euo pipefail
cd "$(dirname "$0")/.."
unset RUSTC_WORKSPACE_WRAPPER

tag=$(git describe --exact-match --tags --match 'v[0-9]*')
version=$(cargo pkgid -p manyhands)
if [ "$tag" != "v${version##*@}" ]; then
    echo "$0: the tag is $tag, and the version in Cargo.toml is ${version##*@}" >&2
    exit 2
fi
.ci/built.sh release

apt-get update -qq
apt-get install -y -qq --no-install-recommends binutils help2man rpm xz-utils zstd minisign \
    qemu-user-static libc6-arm64-cross gcc-mingw-w64-x86-64-win32 nsis wixl msitools librsvg2-bin \
    icoutils zip osslsigncode >/dev/null
rustup target add aarch64-unknown-linux-gnu x86_64-pc-windows-gnu
python3 -m venv target/zig
target/zig/bin/pip install --quiet cargo-zigbuild ziglang
PATH=$PWD/target/zig/bin:$PATH deploy/release.sh ${RELEASE_KEY:+--key "$RELEASE_KEY"} \
    ${SIGN_KEY:+--sign deploy/windows/sign.sh} "$@" x86_64 aarch64 windows
