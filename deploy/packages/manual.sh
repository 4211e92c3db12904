#!/usr/bin/env bash
# Generates man pages for `manyhands` and each of its subcommands from their --help output.
#
#   deploy/packages/manual.sh FOLDER PROGRAM...        PROGRAM may be an emulator and a program
set -euo pipefail

folder=$1
shift
program=("$@")
version=$("${program[@]}" --version)
version=${version##* }
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# --help would show this variable's value.
unset MANYHANDS_PROFILE

# Prints the subcommands in a help text, which are indented by two spaces.
commands() { sed -n 's/^  \([a-z]\{1,\}\)  .*/\1/p' "$1" | grep -vx help || true; }

page() {
    local name command
    name=$(IFS=-; echo "manyhands${*:+-$*}")
    "${program[@]}" "$@" --help > "$work/$name.help"
    # help2man needs a program to run, and expects "or:" before each further usage line.
    printf '#!/bin/sh\nsed "s/^       manyhands/  or:  manyhands/" "%s"\n' "$work/$name.help" \
        > "$work/$name"
    chmod 755 "$work/$name"
    # help2man treats long option descriptions as separate paragraphs; sed joins them again.
    help2man --no-info --name "$(head -n 1 "$work/$name.help")" --manual Manyhands \
        --version-string "$name $version" --source "Manyhands $version" "$work/$name" \
        | sed '/^\.HP$/ { N; N; s/^\.HP\n\(.*\)\n\.IP$/.TP\n\1/ }' > "$folder/$name.1"
    for command in $(commands "$work/$name.help"); do page "$@" "$command"; done
}

mkdir -p "$folder"
page
