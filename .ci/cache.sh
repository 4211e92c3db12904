# shellcheck shell=bash
# A cache outside the checkout. Each entry is a folder that is named after the digest of its inputs.
#
#   MANYHANDS_CI_CACHE       its place, by default ~/.cache/manyhands-ci
#   MANYHANDS_CI_CACHE_MIB   the size to which `trim_cache` reduces it

shopt -s inherit_errexit
MANYHANDS_CI_CACHE=${MANYHANDS_CI_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/manyhands-ci}
[[ $MANYHANDS_CI_CACHE == /* ]] || MANYHANDS_CI_CACHE=$PWD/$MANYHANDS_CI_CACHE
export MANYHANDS_CI_CACHE

# cache_entry NAME INPUT...: prints the path of an entry, and marks it as used.
cache_entry() {
    local digest entry
    digest=$(printf '%s\0' "$@" | sha256sum)
    entry=$MANYHANDS_CI_CACHE/$1-${digest:0:16}
    mkdir -p "$entry"
    touch "$entry"
    echo "$entry"
}

# fill_once ENTRY COMMAND...: runs the command unless it has succeeded for this entry. The command
# finds no folder there. It is not renamed afterwards, because environments record their own path.
fill_once() {
    local entry=$1
    shift
    [ ! -e "$entry/.complete" ] || return 0
    rm -rf "$entry"
    "$@"
    touch "$entry/.complete"
}

# Removes the least recently used entries until the cache fits. It ignores other files.
trim_cache() {
    local entry size total=0 limit=${MANYHANDS_CI_CACHE_MIB:-20480}
    [[ $limit =~ ^(0|[1-9][0-9]*)$ ]] ||
        { echo "MANYHANDS_CI_CACHE_MIB must be a number of MiB, not $limit" >&2 && return 2; }
    rm -rf "$MANYHANDS_CI_CACHE/removed"
    while read -rd '' _ entry; do
        size=$(du -sm "$entry" | cut -f 1)
        if ((total + size > limit)); then
            echo "removing $entry from the cache, $size MiB"
            # An interrupted removal must not leave an entry that looks complete.
            mv "$entry" "$MANYHANDS_CI_CACHE/removed"
            rm -rf "$MANYHANDS_CI_CACHE/removed"
        else
            total=$((total + size))
        fi
    done < <(find "$MANYHANDS_CI_CACHE/" -mindepth 1 -maxdepth 1 -type d -regextype posix-extended \
        -regex '.*/[a-z-]+-[0-9a-f]{16}' -printf '%T@ %p\0' | sort -zrn)
    echo "the cache $MANYHANDS_CI_CACHE has $total of $limit MiB"
}

# Waits until no other run uses the cache, and keeps it until this shell ends.
lock_cache() {
    mkdir -p "$MANYHANDS_CI_CACHE"
    exec 9>"$MANYHANDS_CI_CACHE/lock"
    flock --nonblock 9 || { echo "waiting for another run that uses the cache" && flock 9; }
}

# conda_environment NAME PACKAGE...: prints a prefix with these packages of conda-forge.
conda_environment() {
    local entry
    entry=$(cache_entry "$@")
    shift
    fill_once "$entry" micromamba create -q -y -p "$entry" -c conda-forge --override-channels \
        "$@" >&2
    echo "$entry"
}

# Cargo judges our own crates by modification times, which say nothing across checkouts.
forget_other_checkout() {
    local checkout
    # Containers mount different checkouts at one path.
    checkout="$PWD $(stat -c '%i %W' .)"
    [ "$(cat "$CARGO_TARGET_DIR/checkout" 2>/dev/null)" != "$checkout" ] || return 0
    local ours='manyhands|mersenne|dedoppler|fold|kernels|observation'
    find "$CARGO_TARGET_DIR" -regextype posix-extended -regex ".*/build/($ours)(-[^/]*)?" \
        -prune -exec rm -rf {} +
    echo "$checkout" >"$CARGO_TARGET_DIR/checkout"
}
