#!/usr/bin/env bash
# Builds the Windows release, and tries it under Wine against a Linux coordinator and worker.
# Needs Debian, root and micromamba; installs the rest. Wine does not enforce the slots' isolation.
#
#   deploy/windows/check.sh [--packages FOLDER] [--linux PROGRAM] [--runtimes FOLDER] [STEP...]
#
# Each option supplies what would otherwise be built. Screenshots go to target/windows-check.
set -euo pipefail
cd "$(dirname "$0")/../.."
packages='' linux='' runtimes=${MANYHANDS_RUNTIMES:-}
# Python under Wine must find the runtime that is installed there.
unset MANYHANDS_RUNTIMES
while [[ ${1:-} == --* ]]; do
    case $1 in
    --packages) packages=$(realpath -e -- "$2") ;;
    --linux) linux=$(realpath -e -- "$2") ;;
    --runtimes) runtimes=$(realpath -e -- "$2") ;;
    *) echo "$0: unknown option: $1" >&2; exit 2 ;;
    esac
    shift 2
done
out=$PWD/target/windows-check
work=$(mktemp -d /tmp/manyhands-windows.XXXXXX)
trap 'rm -rf "$work"' EXIT
mkdir -p "$out"

needed=(gcc-mingw-w64-x86-64-win32 nsis wixl msitools librsvg2-bin icoutils zip zstd minisign
    openssl osslsigncode unzip iproute2 xvfb xauth xdotool imagemagick chromium
    curl make ninja-build patch tcl wasi-libc {clang,lld,llvm}-22 libclang-rt-22-dev
    lib{clang-rt,c++,c++abi}-22-dev-wasm32)
. .ci/apt.sh
apt_install "${needed[@]}"
deploy/windows/wine.sh --install
micromamba create -q -y -p "$work/python" -c conda-forge --override-channels --platform win-64 \
    python=3.12 >/dev/null

if [ -z "$linux" ]; then
    cargo build --locked -p manyhands
    linux=$(realpath "${CARGO_TARGET_DIR:-target}/debug/manyhands")
fi
if [ -z "$runtimes" ]; then
    runtimes=$work/runtimes
    MANYHANDS=$linux python/runtime/build.sh --out "$runtimes" plain
fi
if [ -z "$packages" ]; then
    packages=$out/packages
    rm -rf "$packages"
    rustup target add x86_64-pc-windows-gnu
    # A throwaway certificate exercises the signing step.
    openssl req -x509 -newkey rsa:2048 -nodes -days 1 -subj /CN=test \
        -addext extendedKeyUsage=codeSigning \
        -keyout "$work/key.pem" -out "$work/certificate.pem" 2>/dev/null
    SIGN_CERTIFICATE=$work/certificate.pem SIGN_KEY=$work/key.pem SIGN_MODULE='' SIGN_TIMESTAMP='' \
        deploy/release.sh --trial --out "$packages" --no-runtimes --sign deploy/windows/sign.sh \
        windows
    unzip -qj "$packages"/*.zip '*.exe' -d "$work/signed"
    for file in "$packages"/*.{exe,msi} "$work"/signed/*; do
        osslsigncode verify -CAfile "$work/certificate.pem" -in "$file" >/dev/null
    done
fi

# One step compiles a program, and will have no network.
"$linux" cc --install sysroot

# In its own network namespace, so that the workers' LAN discovery reaches nobody.
unshare --net sh -c 'ip link set lo up && exec "$@"' sh \
    xvfb-run -a -s '-screen 0 1024x700x24 -nolisten tcp' \
    python3 -B deploy/windows/check.py "$work" "$packages" "$linux" "$runtimes" "$out" "$@"
