# shellcheck shell=bash
# Runs named steps, each in its own process group, and prints their durations. When the script ends
# for any reason, so do all steps and their children.
#
#   step NAME COMMAND...         runs it now
#   background NAME COMMAND...   starts it at the lowest priority; nothing in it may have a timeout
#   alongside NAME COMMAND...    starts it at the normal priority
#   join                         waits for the started steps, and prints their output

steps_folder=$(mktemp -d)
step_groups=() background_groups=()
touch "$steps_folder/durations"

minutes() { printf '%d:%02d' $(($1 / 60)) $(($1 % 60)); }

# Runs a step's command, and records its duration even if it fails.
timed() {
    timed_name=$1 timed_start=$SECONDS
    shift
    [ -z "${step_log:-}" ] || exec >"$step_log" 2>&1
    printf '\n== %s (%s, %s free)\n' "$timed_name" "$(date +%T)" \
        "$(df -Ph . | awk 'END { print $4 }')"
    trap 'record_step $?' EXIT
    trap 'exit 143' TERM
    "$@"
}

record_step() {
    local note=''
    case $1 in 0) ;; 143) note=' (stopped)' ;; *) note=' (FAILED)' ;; esac
    printf '%6s  %s%s\n' "$(minutes $((SECONDS - timed_start)))" "$timed_name" "$note" |
        tee -a "$steps_folder/durations"
}

# Starts a step, and sets `group` to the ID of its process group.
start_step() {
    set -m
    # Descriptor 9 is the lock of cache.sh, which a leftover daemon must not hold.
    timed "$@" </dev/null 9>&- &
    group=$!
    set +m
    step_groups+=("$group")
}

step() {
    local group
    start_step "$@"
    wait "$group"
    # A background step that has failed ends the run here, not after all other steps.
    ! grep -q '(FAILED)$' "$steps_folder/durations" || join
}

at_idle_priority() {
    chrt --idle --pid 0 "$BASHPID"
    "$@"
}

alongside() {
    local group step_log=$steps_folder/${#background_groups[@]}.log
    start_step "$@"
    background_groups+=("$group")
}

background() { alongside "$1, in the background" at_idle_priority "${@:2}"; }

join() {
    local index status
    for index in "${!background_groups[@]}"; do
        status=0
        wait "${background_groups[index]}" || status=$?
        cat "$steps_folder/$index.log"
        rm "$steps_folder/$index.log"
        ((status == 0)) || return "$status"
    done
    background_groups=()
}

# Whether a process of one of the steps is alive. Orphans may stay zombies in a container.
is_any_step_running() {
    local IFS=,
    ((${#step_groups[@]} > 0)) && pgrep -g "${step_groups[*]}" -r D,R,S,T >/dev/null
}

end_steps() {
    local deadline=$((SECONDS + 10)) groups=("${step_groups[@]/#/-}")
    # SIGTERM first, so that scripts stop the servers that they started.
    kill -TERM -- "${groups[@]}" 2>/dev/null || true
    while is_any_step_running && ((SECONDS < deadline)); do sleep 0.1; done
    kill -KILL -- "${groups[@]}" 2>/dev/null || true
    # `join` has removed the logs that it printed.
    grep -l '(FAILED)$' "$steps_folder"/*.log 2>/dev/null | xargs -r cat || true
    printf '\n== durations\n'
    cat "$steps_folder/durations"
    printf '%6s  total\n' "$(minutes "$SECONDS")"
    rm -rf "$steps_folder"
}

trap end_steps EXIT
trap 'exit 130' INT TERM HUP
