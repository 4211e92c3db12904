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
touch "$work"/runtimes/manyhands_runtime{,_numpy,_science,_sdk}-0-py3-none-any.whl
LEVEL=0 PACKING=1 deploy/release.sh --binary "$work/manyhands" --extension "$work/manyhands" \
    --runtimes "$work/runtimes" --out "$work/out" --key "$work/secret" "$(uname -m)" \
    > "$work/log" 2>&1 || { cat "$work/log"; exit 1; }

cd "$work/out"
sha256sum --check --quiet SHA256SUMS
minisign -VQ -p "$work/public" -m SHA256SUMS >/dev/null
# `manyhands update` also accepts the signature.
"$work/manyhands" update --check --from "$PWD" --key "$(tail -n 1 "$work/public")" |
    grep -q 'is the newest version$'

# The checksums cover the runtimes and the client's wheel, which pip accepts.
[ "$(grep -c '\.whl$' SHA256SUMS)" = 5 ]
python3 -m pip install --quiet --no-index --no-compile --root-user-action ignore \
    --target "$work/site" ./manyhands_grid-*.whl
"$work/site/bin/manyhands" --version >/dev/null
[ -f "$work/site/manyhands/_native.abi3.so" ]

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
