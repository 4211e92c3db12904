#!/usr/bin/env bash
# Fails if a pin is malformed, or if a source depends on Debian's archive, which drops old versions.
# Exempt are Debian's own patches in the corpus, and the sources with a comment of the form
# "# NAME is only in Debian: REASON".
#
#   deploy/sources/check.sh [PINS...]     by default, every pins.txt of the repository
set -euo pipefail

if (($# == 0)); then
    cd "$(dirname "$0")/../.."
    mapfile -t lists < <(git ls-files --cached --others --exclude-standard '*/pins.txt')
    set -- "${lists[@]:?found no pins.txt}"
fi

status=0
for list; do
    awk '
        function fail(line, problem) { print FILENAME ":" line ": " problem; failed = 1 }
        /^# [^ ]+ is only in Debian: ./ { excused[$2] = FNR }
        /^#/ || !NF { next }
        NF != 3 || length($2) != 64 || $2 ~ /[^0-9a-f]/ {
            fail(FNR, "expected a name, a SHA-256 and an origin")
            next
        }
        $1 ~ /-patches$/ && FILENAME ~ /corpus\/pins\.txt$/ { next }
        $3 ~ /^apt(-source)?:/ { debian[$1] = FNR; next }
        { elsewhere[$1] = 1 }
        END {
            for (name in debian)
                if (!(name in elsewhere) && !(name in excused))
                    fail(debian[name], name " is only in Debian: add the address of its makers")
            for (name in excused)
                if (name in elsewhere || !(name in debian))
                    fail(excused[name], "the comment on " name " is out of date: remove it")
            exit failed
        }' "$list" >&2 || status=1
done
exit $status
