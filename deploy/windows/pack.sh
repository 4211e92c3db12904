#!/usr/bin/env bash
# Packs the Windows programs: a ZIP, the installer for volunteers, the MSI for labs, and the program
# alone for `manyhands update`. deploy/release.sh calls it.
#
#   deploy/windows/pack.sh OUT VERSION PROGRAM [EXTENSION]
#
# manyhandsw.exe must be beside PROGRAM. With the Python extension module, it also packs a wheel.
# If SIGN names a command, it is run as `$SIGN FILE` to sign each program and installer in place.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
root=$here/../..
out=$(realpath -e -- "$1") version=$2 program=$3 extension=${4:-}
name=manyhands-$version-x86_64-windows
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
files=$work/$name

sign() {
    local file
    for file; do [ -z "${SIGN:-}" ] || "$SIGN" "$file"; done
}

mkdir "$files"
cp "$program" "$files/manyhands.exe"
cp "$(dirname "$program")/manyhandsw.exe" "$files"
sign "$files"/*.exe
for size in 16 32 48 64; do
    rsvg-convert -w "$size" -h "$size" -o "$work/$size.png" "$root/worker/src/page/icon.svg"
done
icotool -c -o "$files/manyhands.ico" "$work"/*.png
{
    printf 'Manyhands may be used under the MIT licence or the Apache licence 2.0.\n\n'
    cat "$root/LICENSE-MIT" "$root/LICENSE-APACHE"
    "$here/../packages/notices.py" x86_64-pc-windows-gnu
} > "$files/licences.txt"
touch -d "@${SOURCE_DATE_EPOCH:-$(date +%s)}" "$files"/*

(cd "$work" && zip -qX "$out/$name.zip" "$name"/*)
zstd -q "-${PACKING:-19}" "$files/manyhands.exe" -o "$out/$name.zst"
cp "$files/licences.txt" "$out/$name-licences.txt"

makensis -V2 -WX -X"SetCompressor ${COMPRESSOR:-/SOLID lzma}" -DVERSION="$version" \
    -DFILES="$files" -DOUT="$out/$name-setup.exe" ${SIGN:+-DSIGN="$SIGN"} "$here/setup.nsi"

msi=$out/$name-service.msi
(cd "$work" && wixl --arch x64 -D Version="$version" -D Files="$name" -o "$msi" "$here/service.wxs")
# What wixl cannot express: the flags "rollback" (256) and "hide target" (8192) of actions, and
# the properties that reach the elevated part of an installation.
secure='INVITE;NICKNAME;UPGRADING;DOWNGRADING'
msibuild "$msi" \
    -q "UPDATE CustomAction SET Type = $((3154 + 256)) WHERE Action = 'Undo'" \
    -q "UPDATE CustomAction SET Type = $((3154 + 256)) WHERE Action = 'Redo'" \
    -q "UPDATE CustomAction SET Type = $((3090 + 8192)) WHERE Action = 'Register'" \
    -q "DELETE FROM Property WHERE Property = 'SecureCustomProperties'" \
    -q "INSERT INTO Property (Property, Value) VALUES ('SecureCustomProperties', '$secure')"
sign "$out/$name-setup.exe" "$msi"

if [ -n "$extension" ]; then
    cp "$extension" "$work/_native.pyd"
    sign "$work/_native.pyd"
    python3 "$here/../packages/wheel.py" "$out" win_amd64 "$files/manyhands.exe" \
        "$work/_native.pyd" "$files/licences.txt"
fi
