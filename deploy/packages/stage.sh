#!/usr/bin/env bash
# Stages the files that the archive and the packages have in common: bin, lib and share.
#
#   deploy/packages/stage.sh FOLDER PREFIX DOCS PROGRAM
#
# PREFIX is the installation prefix, such as /usr. DOCS is the folder that `docs.sh` wrote.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
folder=$1 prefix=$2 docs=$3 program=$4

put() { install -D -m "$1" "$2" "$folder/$3"; }

put 755 "$program" bin/manyhands
for page in "$docs"/man/*.1.gz; do put 644 "$page" "share/man/man1/$(basename "$page")"; done
put 644 "$docs/manyhands.bash" share/bash-completion/completions/manyhands
put 644 "$docs/manyhands.zsh" share/zsh/site-functions/_manyhands
put 644 "$docs/manyhands.fish" share/fish/vendor_completions.d/manyhands.fish
put 644 "$docs/copyright" share/doc/manyhands/copyright
put 644 "$docs/changelog.gz" share/doc/manyhands/changelog.gz
put 644 "$docs/licences.gz" share/doc/manyhands/licences.gz

examples=share/doc/manyhands/examples
for role in coordinator worker; do
    put 644 "$here/../$role.toml" "$examples/$role.toml"
    unit=lib/systemd/system/manyhands-$role.service
    put 644 "$here/../systemd/manyhands-$role.service" "$unit"
    # Adapt the unit's manual installation steps: only the settings still need to be copied.
    sed -i "/^#   install -m /d
        s|$role.toml /etc|$prefix/$examples/&|
        s|/usr/local/bin/manyhands|$prefix/bin/manyhands|" "$folder/$unit"
done
