#!/bin/bash
# Builds the sandbox's Python runtimes from source, as wheels. README.md describes the steps.
set -euo pipefail

usage() {
    echo "usage: $0 --out FOLDER [--work FOLDER] [plain] [numpy]" >&2
    exit 2
}

out='' work='' runtimes=()
while [ $# -gt 0 ]; do
    case $1 in
    --out) out=${2:-} && shift 2 || usage ;;
    --work) work=${2:-} && shift 2 || usage ;;
    plain | numpy) runtimes+=("$1") && shift ;;
    *) usage ;;
    esac
done
[ -n "$out" ] || usage
[ ${#runtimes[@]} -gt 0 ] || runtimes=(plain numpy)

HERE=$(cd "$(dirname "$0")" && pwd)
bash "$HERE/steps/requirements.sh" "${runtimes[@]}"

mkdir -p "$out" "${work:=$HERE/../../target/python-runtime}"
OUT=$(cd "$out" && pwd)
WORK=$(cd "$work" && pwd -P)
export HERE OUT WORK
if [[ $HERE$WORK == *[[:space:]]* ]]; then
    echo "CPython's makefile cannot handle white space in $HERE or $WORK" >&2
    exit 2
fi
mkdir -p "$WORK/logs" "$WORK/stamps"

# step NAME INPUT...: runs steps/NAME.sh unless it has succeeded with the same inputs. An input is
# a file or folder here, or @NAME for an earlier step. NAME:ARGUMENT passes an argument.
step() {
    local name=$1 input stamp started=$SECONDS
    local script=steps/${name%%:*}.sh log=$WORK/logs/${name/:/-}.log
    shift
    stamp=$(cd "$HERE" && for input in "$script" steps/common.sh "$@"; do
        case $input in
        @*) cat "$WORK/stamps/${input#@}" ;;
        *) find "$input" -type f -not -name '*.pyc' -print0 | sort -z | xargs -0r cat ;;
        esac
    done | sha256sum)
    [ "$stamp" != "$(cat "$WORK/stamps/$name" 2>/dev/null)" ] || return 0
    rm -f "$WORK/stamps/$name"
    if ! bash "$HERE/$script" "${name#*:}" >"$log" 2>&1 </dev/null; then
        tail -n 40 "$log" >&2
        echo "step $name failed; its log is $log" >&2
        exit 1
    fi
    echo "$stamp" >"$WORK/stamps/$name"
    echo "$name: $((SECONDS - started)) s"
}

# together FIRST SECOND: runs two commands in parallel, since many steps are partly single-threaded.
together() {
    local first second status=0
    $1 &
    first=$!
    $2 &
    second=$!
    wait "$first" || status=$?
    wait "$second" || status=$?
    return "$status"
}

numpy=true
if [[ " ${runtimes[*]} " == *" numpy "* ]]; then
    numpy='step numpy @configure patches/numpy numpy_parts.py'
fi

pins=../../deploy/sources/pins.txt
step sysroot "$pins"
together 'step libraries @sysroot' "step host $pins patches/cpython"
together 'step configure @libraries @host' 'step profile @host'
together 'step cpython @configure @profile cpython.mk' "$numpy"
for runtime in "${runtimes[@]}"; do
    if [ "$runtime" = numpy ]; then
        step link:numpy @cpython @numpy src
    else
        step link:plain @cpython src
    fi
    bash "$HERE/steps/wheel.sh" "$runtime"
done
