#!/usr/bin/env bash
# Generates the packaged documentation: man pages, shell completions, changelog and licences.
#
#   deploy/packages/docs.sh FOLDER NOTICES PROGRAM...
#
# NOTICES is the output of notices.py. PROGRAM may be an emulator and a program.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
folder=$1 notices=$2
shift 2

mkdir -p "$folder"
"$here/manual.sh" "$folder/man" "$@"
for shell in bash zsh fish; do "$@" completions "$shell" > "$folder/manyhands.$shell"; done

# -n omits the name and timestamp, so that the output is reproducible.
gzip -9n "$folder"/man/*.1
gzip -9nc "$here/../../CHANGELOG.md" > "$folder/changelog.gz"
gzip -9n < "$notices" > "$folder/licences.gz"
{
    printf 'Manyhands may be used under either the MIT licence or the Apache licence 2.0.\n'
    printf 'The licences of its third-party components are in licences.gz.\n\n'
    cat "$here/../../LICENSE-MIT"
    printf '\n%s\n\n' "$(printf '=%.0s' {1..80})"
    cat "$here/../../LICENSE-APACHE"
} > "$folder/copyright"
