#!/usr/bin/env bash
# Packages a small wrapper that executes PROGRAM, and checks the resulting release files.
#
#   deploy/packages/check.sh PROGRAM
set -euo pipefail
export MANYHANDS_WRAPPED
MANYHANDS_WRAPPED=$(realpath -e -- "$1")
cd "$(dirname "$0")/../.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

cc -x c -o "$work/manyhands" - <<'C'
#include <stdlib.h>
#include <unistd.h>
int main(int argc, char **argv) { (void)argc; return execv(getenv("MANYHANDS_WRAPPED"), argv); }
C
minisign -GW -p "$work/public" -s "$work/secret" >/dev/null
mkdir "$work/runtimes"
version=$(deploy/release/version.sh)
for package in manyhands_runtime{,_numpy,_science,_sdk}; do
    mkdir "$work/$package"
    echo '{}' >"$work/$package/runtime.json"
    python3 -m zipfile -c "$work/runtimes/$package-$version-py3-none-any.whl" "$work/$package"
done
LEVEL=0 PACKING=1 deploy/release.sh --binary "$work/manyhands" --extension "$work/manyhands" \
    --runtimes "$work/runtimes" --out "$work/out" --key "$work/secret" --builder 'a lab' \
    --compiler "$(uname -m)" > "$work/log" 2>&1 || { cat "$work/log"; exit 1; }

# The files for macOS, whose wheel pip would choose there.
mkdir "$work/macos"
PACKING=1 deploy/packages/macos.sh "$work/macos" "$version" "$work/manyhands" "$work/manyhands"
python3 -m pip download --quiet --no-index --find-links "$work/macos" --dest "$work/chosen" \
    --only-binary :all: --platform macosx_14_0_arm64 manyhands-grid

cd "$work/out"
sha256sum --check --quiet SHA256SUMS
minisign -VQ -p "$work/public" -m SHA256SUMS | grep -q "^Manyhands $version, built by a lab on "
gzip -dc "manyhands-$version-$(uname -m)-linux.gz" | cmp "$work/manyhands" -
# `manyhands update` also accepts the signature.
"$work/manyhands" update --check --from "$PWD" --key "$(tail -n 1 "$work/public")" |
    grep -q 'is the newest version$'

# The checksums cover the runtimes and the client's wheel, which pip accepts.
grep -q " manyhands-runtimes-$version.json$" SHA256SUMS
[ "$(grep -c '\.whl$' SHA256SUMS)" = 5 ]
python3 -m pip install --quiet --no-index --no-compile --root-user-action ignore \
    --target "$work/site" ./manyhands_grid-*.whl
"$work/site/bin/manyhands" --version >/dev/null
[ -f "$work/site/manyhands/_native.abi3.so" ]

# The compiler's archive builds Fortran with our sysroot.
mkdir "$work/llvm"
tar -xf manyhands-compiler-*.tar.zst -C "$work/llvm" --strip-components 1
printf 'use omp_lib\nprint *, omp_get_num_threads()\nend\n' >"$work/a.f90"
WASI_CLANG=$work/llvm/bin/clang-22 "$work/manyhands" fc -fopenmp "$work/a.f90" -o "$work/a.wasm"

# The archive works from any folder.
mkdir "$work/anywhere"
tar -xJf ./*.tar.xz -C "$work/anywhere" --strip-components 1
"$work/anywhere/bin/manyhands" --version >/dev/null

# The .deb and .rpm have the same files, units with the right path, and a man page per command.
dpkg-deb -x ./*.deb "$work/root"
(cd "$work/root" && find . -type f | cut -c2- | sort) > "$work/deb"
rpm -qp --queryformat '[%{FILEMODES:perms} %{FILENAMES}\n]' ./*.rpm |
    sed -n 's/^-[^ ]* //p' | sort | diff "$work/deb" -
grep -q '^ExecStart=/usr/bin/manyhands worker ' \
    "$work/root/usr/lib/systemd/system/manyhands-worker.service"
[ "$(dpkg-deb --ctrl-tarfile ./*.deb | tar -xO ./conffiles)" = /etc/manyhands/coordinator.toml ]
"$work/manyhands" --help | sed -n 's/^  \([a-z]\{1,\}\)  .*/\1/p' | grep -vx help |
    while read -r command; do
        grep -qx "/usr/share/man/man1/manyhands-$command.1.gz" "$work/deb" ||
            { echo "no man page for manyhands $command"; exit 1; }
    done

# Every form of the program comes with the same third-party notices.
notices=$(echo ./*-licences.txt)
for name in curve25519-dalek governor ring zstd-sys "Rust's standard library" wasi-libc; do
    grep -q "^  $name" "$notices" || { echo "the notices lack $name"; exit 1; }
done
cmp "$notices" "$work"/site/manyhands_grid-*.dist-info/licenses/licences.txt
for prefix in "$work/anywhere" "$work/root/usr"; do
    gzip -dc "$prefix/share/doc/manyhands/licences.gz" | cmp "$notices" -
done
