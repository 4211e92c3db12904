#!/usr/bin/env bash
# Writes what an installed `manyhands` says of itself: manual, completions, changes and licences.
#
#   deploy/packages/words.sh FOLDER NOTICES PROGRAM...
#
# NOTICES is the output of notices.py. PROGRAM may be an emulator and a program.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
folder=$1 notices=$2
shift 2

mkdir -p "$folder"
"$here/manual.sh" "$folder/man" "$@"
for shell in bash zsh fish; do "$@" completions "$shell" > "$folder/manyhands.$shell"; done

# Without a name and a time in it, a file is compressed to the same bytes each time.
gzip -9n "$folder"/man/*.1
gzip -9nc "$here/../../CHANGELOG.md" > "$folder/changelog.gz"
gzip -9n < "$notices" > "$folder/licences.gz"
{
    printf 'Manyhands may be used under the MIT licence or the Apache licence 2.0, as you like.\n'
    printf 'licences.gz, beside this file, has the licences of the packages that are part of it.\n\n'
    cat "$here/../../LICENSE-MIT"
    printf '\n%s\n\n' "$(printf '=%.0s' {1..80})"
    cat "$here/../../LICENSE-APACHE"
} > "$folder/copyright"
