# shellcheck shell=bash disable=SC2154
# A unit's command: unpacks its files, follows plan.sh, and packs result.tar. The variables that
# are not set here come from plan.sh. Needs bash 4.4, GNU tar, findutils, grep and awk.
#
# A failed unit returns no files. So a job's failure is a status in the archive, beside its logs.

top=$PWD
result=$top/result
# The modification time of all inputs, as in _archive.py.
epoch=1000000000
started=()

# Links a large input to its place. A shared one is on a read-only mount.
place() {
    if ln -f -- "$top/$1" "$2" 2>/dev/null; then
        touch -d "@$epoch" -- "$2"
    else
        ln -sf -- "$top/$1" "$2"
    fi
}

prepare() {
    rm -rf -- "${stale[@]}" "${logs[@]}"
    mkdir -p -- "${folders[@]}"
    [ ${#pipes[@]} = 0 ] || mkfifo -- "${pipes[@]}"
    [ ${#variables[@]} = 0 ] || export "${variables[@]}"
    export TMP=/tmp TEMP=/tmp TEMPDIR=/tmp
    cd -- "$1" || exit
    exec 3>&2 >>"$top/stdout" 2>>"$top/stderr"
    set +e
}

# Prints the memory of all processes in KiB, twice a second: RSS, VMS, USS and PSS.
sample() {
    while :; do
        cat /proc/[0-9]*/{smaps_rollup,status} 2>/dev/null | awk '
            /^Rss:/ { rss += $2 }  /^VmSize:/ { vms += $2 }
            /^Private_(Clean|Dirty):/ { uss += $2 }  /^Pss:/ { pss += $2 }
            END { print "memory", rss + 0, vms + 0, uss + 0, pss + 0 }'
        sleep 0.5
    done
}

# measure JOB COMMAND...: runs one round of a benchmark.
measure() {
    local file=$result/benchmark-$1 TIMEFORMAT='time %3R %3U %3S' sampler status
    sample >"$file.samples" 2>/dev/null &
    sampler=$!
    { time "${@:2}" 2>&4 4>&-; } 4>&2 2>"$file.time"
    status=$?
    kill "$sampler"
    wait "$sampler" 2>/dev/null
    awk '{ for (i = 2; i <= 5; i++) if ($i > peak[i]) peak[i] = $i }
        END { print "memory", peak[2] + 0, peak[3] + 0, peak[4] + 0, peak[5] + 0 }' \
        "$file.samples" | cat - "$file.time" >>"$file"
    rm "$file.samples" "$file.time"
    return "$status"
}

# Waits for the started jobs. If one fails, the other end of its pipe may never finish.
await() {
    local pid left status
    while [ ${#started[@]} != 0 ]; do
        left=()
        for pid in "${started[@]}"; do
            if [ ${#started[@]} != 1 ] && kill -0 "$pid" 2>/dev/null; then
                left+=("$pid")
                continue
            fi
            wait "$pid"
            status=$?
            [ "$status" = 0 ] || finish "the command exited with code $status"
        done
        started=("${left[@]}")
        [ ${#started[@]} -le 1 ] || sleep 0.05
    done
}

# Lists the files that the jobs wrote but did not declare.
list_undeclared() {
    local file path
    local -A declared
    for path in "${returned[@]}" "${logs[@]}" "${streams[@]}"; do declared[$path]=1; done
    find "$top/mirror" \( -name __pycache__ -o -name .snakemake \) -prune \
        -o -type f -newermt "@$epoch" -print0 |
        while IFS= read -rd '' file; do
            path=$file
            while [ -n "$path" ] && [ -z "${declared[$path]}" ]; do path=${path%/*}; done
            # Replicas must agree, and temporary files have random names.
            [ -n "$path" ] || { [ "$replicated" = 1 ] && echo files && break; } ||
                printf '%s\n' "${file#"$top/mirror"}"
        done
}

# finish FAILURE: returns the result, and exits. FAILURE is empty on success.
finish() {
    local failure=$1 index
    exec 2>&3
    if [ "$replicated" = 1 ] && [ -n "$failure" ]; then
        # Hosts would not agree on the logs.
        tail -qn 20 -- "${logs[@]}" "$top/stderr" >&2 2>/dev/null
        echo "$failure" >&2
        exit 1
    fi
    set -e
    printf %s "$failure" >"$result/failure"
    [ -n "$failure" ] || list_undeclared >"$result/undeclared" || true
    [ "$replicated" = 1 ] || ln "$top/stdout" "$top/stderr" "$result"
    for index in "${!returned[@]}"; do
        [ -e "${returned[index]}" ] || continue
        [ -z "$failure" ] || [ "${is_log[index]}$keep_incomplete" != 00 ] || continue
        ln -s -- "${returned[index]}" "$result/$index"
    done
    # Code 1 means that a file changed meanwhile, as the log of a service may.
    tar -cf "$top/result.tar" -C "$result" --dereference --hard-dereference --sort=name \
        --mtime="@$epoch" --owner=0 --group=0 --numeric-owner --format=gnu . || [ $? = 1 ]
    exit 0
}

set -e
mkdir "$result"
tar -xf sources.tar
tar -xf unit.tar
. ./large.sh
. ./plan.sh
# In `$(...)` or a condition, a missing program does not fail the command.
missing=$(grep -ahsm1 ': command not found$' -- "$top/stderr" "${logs[@]}")
finish "${missing:+a program is missing: $missing}"
