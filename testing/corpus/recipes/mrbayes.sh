# shellcheck shell=bash disable=SC2034,SC2154
about='Bayesian phylogeny, with AVX'
packages=mrbayes native=/usr/bin/mb
binary=src/mb
build() { ./configure --without-beagle --without-readline && make -C src; }
input() {
    cp "$1"/examples/primates.nex .
    cat >run.nex <<END
#NEXUS
begin mrbayes;
set autoclose=yes nowarn=yes seed=1 swapseed=2 usebeagle=no;
execute primates.nex;
lset nst=6 rates=invgamma;
mcmc ngen=4000 samplefreq=100 filename=chain;
end;
END
}
job='args = ["run.nex"]
outputs = ["chain.run1.t", "chain.run1.p"]'
# Debian's binary has BEAGLE and no vector code, so the initial likelihoods differ in the 9th digit.
compare=(--mask '[ID:' --mask 'MCMC stamp' --mask Analysis --mask ' -- ' --ignore calculator
    --ignore usebeagle --ignore BEAGLE)
verify() { grep 'Using standard AVX likelihood calculator' sandbox/stdout; }
