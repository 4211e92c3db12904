# shellcheck shell=sh disable=SC2034,SC2154
about='Boolean satisfiability'
binary=build/cadical
build() { MANYHANDS_CC_TRIAL=1 ./configure && make -C build cadical; }
input() { cp "$1"/test/cnf/prime4294967297.cnf .; }
# It exits with 10 for a satisfiable formula, and with 20 for an unsatisfiable one.
job='
args = ["-q", "prime4294967297.cnf"]
env = { MANYHANDS_SUCCESS = "10 20" }'
