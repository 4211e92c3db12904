#!/usr/bin/env bash
# Tests steps.sh, cache.sh and Cargo's runner.
set -euo pipefail
cd "$(dirname "$0")/.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export work MANYHANDS_CI_CACHE=$work/cache

# expect STATUS SCRIPT: runs a script that uses both files, with its output in $work/output.
expect() {
    local status=0
    timeout 120 bash -euo pipefail -c ". .ci/cache.sh; . .ci/steps.sh; $2" >"$work/output" 2>&1 ||
        status=$?
    ((status == $1)) || { cat "$work/output"; echo "exit status $status, not $1: $2"; exit 1; }
}

failing_step_ends_background_jobs_and_their_children() {
    mkfifo "$work/started"
    expect 3 '
        hold() { flock "$work/held" sh -c "echo >$work/started; sleep 1000"; }
        fail() { read -r <"$work/started"; (exit 3); echo "ran on"; }
        background holder hold
        step failing fail'
    flock --nonblock "$work/held" true
    grep -q 'failing (FAILED)' "$work/output"
    grep -q 'holder, in the background (stopped)' "$work/output"
    if grep -q 'ran on' "$work/output"; then return 1; fi
}

failing_background_step_fails_the_run() {
    expect 4 'background failing sh -c "echo cause; exit 4"; step passing true; join'
    [ "$(grep -cx cause "$work/output")" = 1 ]
    # Its output is printed even if another step fails first.
    expect 5 'background failing sh -c "echo cause; exit 4"; wait; step other sh -c "exit 5"'
    grep -qx cause "$work/output"
    expect 0 'background passing true; join; step passing true'
    grep -qE '^ +[0-9]+:[0-9]{2}  passing$' "$work/output"
}

entry_is_filled_once_for_its_inputs_and_again_after_a_failure() {
    local fill='fill() { mkdir "$1"; echo >>"$work/fills"; $2; true; }
        use() { entry=$(cache_entry tool "$1"); fill_once "$entry" fill "$entry" "$2"; }'
    expect 1 "$fill; use 1 false"
    expect 0 "$fill; use 1 true; use 1 true; use 2 true"
    [ "$(wc -l <"$work/fills")" = 3 ]
}

cache_keeps_the_latest_entries_that_fit_and_foreign_files() {
    rm -rf "$work/cache"
    mkdir -p "$work/cache/notes"
    expect 0 '
        for age in 1 2 3; do
            entry=$(cache_entry tool $age)
            head -c 2M /dev/urandom >"$entry/$age"
            touch -d "$age days ago" "$entry"
        done
        cache_entry tool 3
        MANYHANDS_CI_CACHE_MIB=6 trim_cache'
    [ "$(find "$work/cache" -type f -printf '%f\n' | sort | xargs)" = '1 3' ]
    [ -d "$work/cache/notes" ]
}

another_checkout_does_not_reuse_our_crates() {
    for checkout in first second; do
        cargo new --quiet --vcs none --name manyhands-probe "$work/$checkout"
        echo "fn main() { println!(\"$checkout\"); }" >"$work/$checkout/src/main.rs"
    done
    for checkout in first second; do
        CARGO_TARGET_DIR=$work/target expect 0 "mkdir -p $work/target; cd $work/$checkout
            forget_other_checkout; cargo run --quiet"
        grep -qx "$checkout" "$work/output"
    done
}

runner_keeps_the_status_and_ends_a_hung_test_with_its_children() {
    cargo new --quiet --vcs none --lib "$work/tests"
    cat >"$work/tests/src/lib.rs" <<'RUST'
#[test] fn passes() {}
#[test] fn fails() { panic!() }
#[test] fn hangs() {
    let lock = concat!(env!("work"), "/child");
    std::process::Command::new("flock").args([lock, "sleep", "1000"]).status().unwrap();
}
#[test] fn leaks() {
    let lock = concat!(env!("work"), "/parent");
    std::process::Command::new("flock").args([lock, "true"]).spawn().unwrap();
}
RUST
    # The runner recognises tests by their path, which Cargo chooses.
    local run
    run=$(RUSTC_WORKSPACE_WRAPPER='' cargo test --no-run --color never --target-dir "$work/target" \
        --manifest-path "$work/tests/Cargo.toml" 2>&1 | sed -n 's/^ *Executable .*(\(.*\))$/\1/p')
    run=".cargo/runner.sh $run"
    expect 0 "$run passes"
    grep -q '^test passes ... ok' "$work/output"
    expect 101 "$run fails"
    for threads in 1 3; do
        expect 124 "MANYHANDS_TEST_TIMEOUT=3 $run --test-threads $threads fails hangs"
        [ "$(grep unfinished "$work/output")" = '  unfinished: hangs' ]
        flock --timeout 60 "$work/child" true
    done
    # As on a system without procps.
    mkdir "$work/bin"
    ln -s /bin/false "$work/bin/pgrep"
    expect 124 "PATH=$work/bin:\$PATH MANYHANDS_TEST_TIMEOUT=3 $run -q passes hangs"
    if grep -q unfinished "$work/output"; then return 1; fi
    flock --timeout 60 "$work/child" true
    # The child lives, with the harness's output open, until the runner has ended.
    expect 0 "flock --close $work/parent $run leaks"
    grep -q 'left a process running' "$work/output"
    # A program of `cargo run` replaces the runner, and keeps its standard input.
    expect 0 'echo input | exec .cargo/runner.sh /bin/cat'
    grep -qx input "$work/output"
}

for name in $(declare -F | cut -d ' ' -f 3 | grep -vx expect); do
    "$name"
    echo "$name: ok"
done
