#!/usr/bin/env bash
# Tests the Python package. Needs the dependencies of `pip install python[test]`.
#
#   check.sh [ARGUMENTS OF PYTEST]   builds the extension, checks the types and runs pytest
#   check.sh --build                 only builds the extension, beside the Python files
#   check.sh --install               installs the package with pip, in a release build, and uses it
set -euo pipefail
cd "$(dirname "$0")/.."
package=$PWD/python
built=$(realpath -m "${CARGO_TARGET_DIR:-target}/debug")

build() {
    local library
    # With the examples, dependencies have the same features as for the tests, and are not rebuilt.
    # Specifying the interpreter keeps PyO3's build from depending on the PATH.
    PYO3_PYTHON="$(command -v python3)" PYO3_BUILD_EXTENSION_MODULE=1 \
        cargo build --locked --workspace --lib --bins --examples
    for library in "$built"/lib_native.{so,dylib}; do
        [ ! -e "$library" ] || cp "$library" "$package/manyhands/_native.abi3.so"
    done
}

install() {
    clean=$(mktemp -d)
    trap 'rm -rf "$clean" "$package/build"' EXIT
    cd "$clean"
    python3 -m venv venv
    env -u RUSTC_WORKSPACE_WRAPPER venv/bin/pip install --verbose "$package" >pip.log 2>&1 ||
        { cat pip.log && exit 1; }
    # The extension is built first. The program must add only its own crate.
    if sed -n '/^ *Finished /,$p' pip.log | grep -P ' Compiling (?!manyhands v)'; then
        echo "the crates above were compiled twice, for the extension and the program" >&2
        exit 1
    fi
    grep -q '^  zstd-sys ' venv/lib/*/*/manyhands_grid-*.dist-info/licenses/*/licences.txt
    cat >first.py <<'END'
from manyhands import Grid


def double(number):
    return 2 * number


with Grid.local() as grid:
    assert list(grid.map(double, [1, 2])) == [2, 4]
print("the installed package works")
END
    env -u MANYHANDS -u PYTHONPATH venv/bin/python first.py
}

case ${1:-} in
--build) build ;;
--install) install ;;
*)
    build
    cd "$package"
    python3 -m mypy manyhands runtime setup.py snakemake_executor_plugin_manyhands
    MANYHANDS="$built/manyhands" python3 -m pytest "$@"
    ;;
esac
