#!/bin/bash
# Builds the sandbox's Python runtimes from source, as wheels. README.md describes the steps.
set -euo pipefail

usage() {
    echo "usage: $0 --out FOLDER [--work FOLDER] [plain] [numpy] [science | tests] [sdk]" >&2
    exit 2
}

out='' work='' wheels=()
while [ $# -gt 0 ]; do
    case $1 in
    --out) out=${2:-} && shift 2 || usage ;;
    --work) work=${2:-} && shift 2 || usage ;;
    plain | numpy | science | sdk | tests) wheels+=("$1") && shift ;;
    *) usage ;;
    esac
done
[ -n "$out" ] || usage
[ ${#wheels[@]} -gt 0 ] || wheels=(plain numpy science sdk)

HERE=$(cd "$(dirname "$0")" && pwd)
export MANYHANDS=${MANYHANDS:-manyhands}
bash "$HERE/steps/requirements.sh"
MANYHANDS=$(realpath "$(command -v "$MANYHANDS")")

mkdir -p "$out" "${work:=$HERE/../../target/python-runtime}"
OUT=$(cd "$out" && pwd)
WORK=$(cd "$work" && pwd -P)
export HERE OUT WORK
if [[ $HERE$WORK == *[[:space:]]* ]]; then
    echo "CPython's makefile cannot handle white space in $HERE or $WORK" >&2
    exit 2
fi
mkdir -p "$WORK/logs" "$WORK/stamps"

contents() {
    [ ! -e "$1" ] || find "$1" -type f -not -name '*.pyc' -print0 | LC_ALL=C sort -z | xargs -0r cat
}

# step NAME INPUT...: runs steps/NAME.sh unless it has succeeded with the same inputs. An input is
# a file or folder here, @NAME for an earlier step, %NAME for a pinned source with its patches, or
# =TEXT. NAME:ARGUMENT passes an argument.
step() {
    local name=$1 input stamp started=$SECONDS
    local script=steps/${name%%:*}.sh log=$WORK/logs/${name/:/-}.log
    shift
    stamp=$(cd "$HERE" && for input in "$script" steps/common.sh "$@"; do
        case $input in
        @*) cat "$WORK/stamps/${input#@}" ;;
        %*) grep "^${input#%} " ../../deploy/sources/pins.txt && contents "patches/${input#%}" ;;
        =*) echo "$input" ;;
        *) contents "$input" ;;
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

tiers() { PYTHONPATH=$HERE/.. python3.13 -B "$HERE/tiers.py" "$1" "${wheels[@]/sdk/science}"; }

"$MANYHANDS" cc --install sysroot zlib bzip2 xz lapack
# Objects stay valid as long as the installed libraries do, whose folder names the compiler and the
# calling convention. Links depend on the sysroot and on the passes too.
lapack=$("$MANYHANDS" cc -print-file-name=liblapack.a)
compiler="=${lapack##*/libraries-}"
linker="=$(sha256sum <"$MANYHANDS")"
builder=../manyhands/_build

step tools tools.txt
# All but the first two are needed only for their licences.
for name in cpython tzdata bzip2 lapack openblas xz zlib; do
    step "source:$name" "%$name"
done
step sqlite %sqlite "$compiler"
together 'step configure @source:cpython @sqlite' 'step profile @source:cpython'
step cpython @configure @profile cpython.mk src/ffi.h
step interpreter @cpython src

converted=()
for name in $(tiers packages); do
    if [ -f "$HERE/packages/$name" ]; then
        inputs=("%$name" "packages/$name" @tools "$compiler" %cpython "$builder/cross.py")
        if [[ $name =~ matplotlib|pillow ]]; then
            step graphics %{freetype,harfbuzz,libjpeg-turbo,qhull,raqm,sheenbidi} "$compiler"
            inputs+=(@graphics)
        fi
        step "source:$name" "${inputs[@]}"
        wheel=compile:$name
        step "$wheel" "@source:$name"
    else
        wheel=download:$name
        step "$wheel" "%$name"
    fi
    step "convert:$name" "@$wheel" convert.py "$builder"/{hdf5,link,package,symbols}.py
    converted+=("@convert:$name")
done
for tier in $(tiers names); do
    step "link:$tier" @interpreter "${converted[@]}" "$linker" tiers.py "$builder/link.py"
done
for wheel in "${wheels[@]}"; do
    bash "$HERE/steps/wheel.sh" "$wheel"
done
