#!/usr/bin/env bash
# Compares x86-64 with a second instruction set: builds the sandbox for aarch64, and emulates it.
#
#   sandbox/twin/second-isa.sh corpus [FIRST..LAST [PREFIX]]
#       runs the prepared guests on x86-64, in wasmtime's interpreter and on aarch64, with these
#       seeds for generated guests; prints a table, and fails if any case differs
#   sandbox/twin/second-isa.sh unprepared [PREFIX]
#       runs the float guests without preparation, to show which results would differ
#   sandbox/twin/second-isa.sh grid
#       runs a job with one replica of each unit on x86-64 and one on aarch64
#
# PREFIX selects guests by name, for example programs/, floats/f32. or smith/000000.
#
# Needs x86-64 Linux with rustup, and reports any other missing tools. It listens only on loopback.
set -euo pipefail
cd "$(dirname "$0")/../.."

target=aarch64-unknown-linux-gnu
folder=${CARGO_TARGET_DIR:-target}/second-isa
lists=$folder/lists
host_bin=${CARGO_TARGET_DIR:-target}/debug
cross_bin=$folder/$target/release
emulated=(qemu-aarch64 -L /usr/aarch64-linux-gnu)

log() { printf '== %s (%s)\n' "$1" "$(date +%T)" >&2; }

# Reports missing tools, but leaves installing them to the user.
check_tools() {
    local missing=()
    command -v aarch64-linux-gnu-gcc >/dev/null || missing+=(gcc-aarch64-linux-gnu)
    [[ -e /usr/aarch64-linux-gnu/include/stdio.h ]] || missing+=(libc6-dev-arm64-cross)
    command -v qemu-aarch64 >/dev/null || missing+=(qemu-user)
    if ((${#missing[@]})); then
        echo "aarch64 tools are missing; on Debian, run: apt-get install ${missing[*]}" >&2
    fi
    if ! rustup target list --installed | grep -qx "$target"; then
        echo "Rust's aarch64 target is missing; run: rustup target add $target" >&2
        missing+=("$target")
    fi
    ((${#missing[@]} == 0)) || exit 2
}

# build OPTION...: cargo's options select the aarch64 binary. It is optimised, as emulation is slow.
build() {
    check_tools
    log "building for x86-64"
    cargo test --locked --workspace --no-run --test twin --test e2e
    log "building for aarch64"
    CARGO_TARGET_DIR=$folder \
        CARGO_TARGET_AARCH64_UNKNOWN_LINUX_GNU_LINKER=aarch64-linux-gnu-gcc \
        CC_aarch64_unknown_linux_gnu=aarch64-linux-gnu-gcc \
        cargo build --locked --release --target "$target" "$@"
}

# write_results PREFIX [OPTION...]: writes one list of results per machine.
write_results() {
    local prefix=$1
    shift
    mkdir -p "$lists"
    log "running the guests on x86-64"
    "$host_bin/manyhands-twin" answer "$@" --only "$prefix" >"$lists/x86-64"
    log "running the guests in wasmtime's interpreter"
    "$host_bin/manyhands-twin" answer "$@" --only "$prefix" --on pulley >"$lists/pulley"
    log "running the guests on emulated aarch64"
    # Use one process per batch: QEMU does not free unmapped code, and would grow by gigabytes.
    local batches batch
    mapfile -t batches < <(cut -f1 "$lists/x86-64" |
        sed -E 's|^(floats/[^/]*/).*|\1|; s,^((idioms|smith|throwing)/.*)..$,\1,' | uniq)
    if ((${#batches[@]} == 0)); then
        echo "no guest name starts with $prefix" >&2
        exit 2
    fi
    for batch in "${batches[@]}"; do
        if [[ $prefix == "$batch"* ]]; then batch=$prefix; fi
        "${emulated[@]}" "$cross_bin/manyhands-twin" answer "$@" --only "$batch"
    done >"$lists/aarch64"
}

# Prints the table. Exits with 1 if any case differs.
compare() {
    log "comparing the results"
    "$host_bin/manyhands-twin" compare --show 3 \
        x86-64="$lists/x86-64" pulley="$lists/pulley" aarch64="$lists/aarch64"
}

grid() {
    dir=$(mktemp -d)
    processes=()
    trap 'kill "${processes[@]}" 2>/dev/null || true; wait; rm -r "$dir"' EXIT
    export MANYHANDS_PROFILE=$dir/profile
    manyhands() { "$host_bin/manyhands" "$@"; }
    invite() { manyhands invite --data "$dir/coordinator" "$@"; }
    # Start the binary directly: killing a background function's subshell would not stop it.
    start() { "$host_bin/manyhands" "${@:2}" >"$dir/$1.log" 2>&1 & processes+=($!); }

    start coordinator coordinator --data "$dir/coordinator" --listen 127.0.0.1:0
    until grep -q '^manyhands://' "$dir/coordinator.log"; do
        kill -0 "${processes[0]}"
        sleep 0.2
    done

    log "starting one worker with x86-64 slots and one with aarch64 slots"
    local worker=(worker --yes --slots 1 --always)
    start ada "${worker[@]}" --join "$(invite --volunteer ada)" --data "$dir/ada" --nickname ada
    start grace "${worker[@]}" --join "$(invite --volunteer grace)" --data "$dir/grace" \
        --nickname grace --slot-command "${emulated[*]} $(realpath "$cross_bin")/manyhands-slot"

    manyhands join "$(invite --role scientist)"
    manyhands submit examples/dedoppler/job.toml --watch
    manyhands fetch 1 --to "$dir/results"
    manyhands hosts --data "$dir/coordinator"
    manyhands receipt 1
    manyhands receipt 1 --json | tee "$dir/receipt.json"
    local receipt
    receipt=$(tr -d ' \n' <"$dir/receipt.json")
    [[ $receipt == *'"isas":["aarch64","x86_64"]'* && $receipt == *'"replicas":{"invalid":0,'* ]]
    log "success: both instruction sets gave the same result for every unit"
}

case ${1:-} in
corpus)
    build -p manyhands-twin
    write_results "${3:-}" --seeds "${2:-0..300}"
    compare
    ;;
unprepared)
    build -p manyhands-twin
    write_results "${2:-floats/}" --unprepared
    # Differences are expected here.
    compare || (($? == 1))
    ;;
grid)
    build --workspace --bin manyhands-slot
    grid
    ;;
*)
    sed -n '2,/^set/{/^#/s/^# \{0,1\}//p}' "$0" >&2
    exit 2
    ;;
esac
