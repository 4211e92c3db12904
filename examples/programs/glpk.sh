# shellcheck shell=sh disable=SC2034,SC2154
about='linear and integer programming'
binary=examples/glpsol
build() { ./configure && make; }
input() { cp "$1"/examples/numbrix.mod .; }
job='
args = ["--math", "numbrix.mod", "-o", "solution.txt"]
outputs = ["solution.txt"]'
# Lines that start with a plus sign are periodic progress reports.
differs='^(\+|.*(Time|Memory) used).*\n'
