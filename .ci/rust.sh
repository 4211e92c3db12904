# shellcheck shell=bash
# Prepares Rust for cross-compiling. Source it.

# add_rust_targets TARGET...: installs those that the selected Rust lacks, with rustup.
add_rust_targets() {
    local target sysroot
    sysroot=$(rustc --print sysroot)
    # CI's background steps call this at the same time, and rustup has no lock of its own.
    {
        ! command -v flock >/dev/null || flock 8
        for target; do
            [ -d "$sysroot/lib/rustlib/$target" ] || rustup target add "$target" >&2
        done
    } 8<"$sysroot"
}

# Selects the Rust that builds the committed binaries, so that they have the same bytes on every
# machine.
use_pinned_rust() {
    export RUSTUP_TOOLCHAIN=1.100.1
    # The wrapper belongs to the default compiler.
    unset RUSTC_WORKSPACE_WRAPPER CLIPPY_ARGS
    rustup run "$RUSTUP_TOOLCHAIN" true 2>/dev/null ||
        rustup toolchain install --profile minimal --no-self-update "$RUSTUP_TOOLCHAIN" >&2
}
