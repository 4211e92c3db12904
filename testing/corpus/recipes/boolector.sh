# shellcheck shell=bash disable=SC2034,SC2154
about='satisfiability of bit-vector formulas'
packages=boolector native=/usr/bin/boolector
binary=boolector needs=lingeling
# configure looks for the SAT solver beside the source folder.
build() { ln -sfn "$prefix/lingeling" .. && ./configure && make boolector; }
input() {
    cat >factor.smt2 <<'END'
(set-logic QF_BV)
(declare-fun p () (_ BitVec 16))
(declare-fun q () (_ BitVec 16))
(assert (= (bvmul ((_ zero_extend 16) p) ((_ zero_extend 16) q)) (_ bv2001290189 32)))
(check-sat)
(exit)
END
}
job='args = ["--smt2", "-m", "-d", "factor.smt2"]
env = { MANYHANDS_SUCCESS = "10 20" }'
