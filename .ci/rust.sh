# shellcheck shell=bash
# Selects a Rust for cross-compiling. Source it after cache.sh.

# use_cross_rust TARGET...: with micromamba, puts a pinned Rust with these targets on the PATH, so
# that the browser runtime has the same bytes on every machine. Otherwise the installed Rust must
# have them.
use_cross_rust() {
    local version=1.96.0 target targets prefix
    # The wrapper belongs to the installed compiler.
    unset RUSTC_WORKSPACE_WRAPPER CLIPPY_ARGS
    if command -v micromamba >/dev/null; then
        mapfile -t targets < <(printf 'rust-std-%s\n' "$@" "$(rustc -vV | sed -n 's/^host: //p')" \
            wasm32-unknown-unknown x86_64-pc-windows-msvc aarch64-apple-darwin | sort -u)
        # Without dependencies: the system's C compiler links the build scripts.
        # The lock is for CI's background steps, which may all find it missing.
        mkdir -p "$MANYHANDS_CI_CACHE"
        prefix=$({
            flock 8
            conda_environment rust --no-deps "rust=$version" "${targets[@]/%/=$version}"
        } 8>"$MANYHANDS_CI_CACHE/rust.lock")
        PATH=$prefix/bin:$PATH
    fi
    for target; do
        [ -d "$(rustc --print sysroot)/lib/rustlib/$target" ] ||
            { echo "missing: run 'rustup target add $target', or install micromamba" >&2; exit 2; }
    done
}
