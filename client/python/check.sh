#!/usr/bin/env bash
# Builds the extension module beside the Python files, checks the types, and tests the package with the program of this checkout.
# Then pip builds and installs it, and it computes something in a place that knows nothing of this checkout.
# Needs what `pip install client/python[test]` brings.
set -euo pipefail
cd "$(dirname "$0")/../.."

# Said here, so that pip's build finds all as it left it: otherwise what is compiled for Python depends on the PATH.
PYO3_PYTHON="$(command -v python3)"
export PYO3_PYTHON PYO3_BUILD_EXTENSION_MODULE=1
# With the examples, libraries have the features that they have for the tests, and none is compiled again.
cargo build --locked --workspace --lib --bins --examples

built="$(realpath "${CARGO_TARGET_DIR:-target}/debug")"
for library in "$built"/lib_native.{so,dylib}; do
    if [ -e "$library" ]; then
        cp "$library" client/python/python/manyhands/_native.abi3.so
    fi
done

cd client/python
python3 -m mypy python runtime
MANYHANDS="$built/manyhands" python3 -m pytest "$@"

package="$PWD"
clean="$(mktemp -d)"
trap 'rm -rf "$clean" "$package/build"' EXIT
python3 -m venv "$clean/venv"
CARGO="$package/cargo.sh" SETUPTOOLS_RUST_CARGO_PROFILE=dev "$clean/venv/bin/pip" install --quiet .
cat >"$clean/first.py" <<'END'
from manyhands import Grid


def double(number):
    return 2 * number


with Grid.local() as grid:
    assert list(grid.map(double, [1, 2])) == [2, 4]
print("the installed package computes")
END
cd "$clean"
env -u MANYHANDS -u PYTHONPATH venv/bin/python first.py
