# shellcheck shell=bash disable=SC2034,SC2154
about='trees and statistics along a genome alignment'
packages=maffilter native=/usr/bin/maffilter
binary=MafFilter/maffilter libraries=zlib needs='boost1.74 bzip2 libbpp-phyl-omics'
build() {
    # The recipe of Boost installs only its headers.
    g++ -O2 "$CPPFLAGS" -c ../../boost1.74/grid/libs/iostreams/src/{bzip2,gzip,zlib}.cpp
    ar rcs "$prefix/lib/libboost_iostreams.a" bzip2.o gzip.o zlib.o
    cmake -DBUILD_STATIC=ON -DBoost_NO_BOOST_CMAKE=ON . && make maffilter
}
input() {
    awk 'function base() { return substr("ACGT", 1 + int(rand() * 4), 1) }
    BEGIN {
        srand(1)
        print "##maf version=1"
        for (block = 0; block < 100; block++) {
            print "\na score=0"
            for (i = 0; i < 6; i++) {
                printf "s species%d.chr1 %d 1000 + 100000 ", i, block * 1000
                for (j = 0; j < 1000; j++) printf "%s", s[j] = !i || rand() < 0.03 ? base() : s[j]
                print ""
            }
        }
    }' >genomes.maf
    cat >options <<'END'
input.file=genomes.maf
input.file.compression=none
input.format=Maf
output.log=filter.log
maf.filter=DistanceEstimation(method=count, gap_option=no_gap),\
    DistanceBasedPhylogeny(method=bionj, dist_mat=CountDistance),\
    OutputTrees(file=trees.dnd, compression=none, tree=BioNJ),\
    SequenceStatistics(ref_species=species0, file=statistics.csv,\
        statistics=(BlockCounts(), PairwiseDivergence(species1=species0, species2=species5)))
END
}
job='args = ["param=options"]
outputs = ["trees.dnd", "statistics.csv"]'
compare=(--ignore 'execution time')
