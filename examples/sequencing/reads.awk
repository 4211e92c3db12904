# Simulates 10,000 read pairs from the sequence in a FASTA file, and writes them to the files `left`
# and `right`. The share `deleted` of the molecules lacks bases 8,470 to 13,446. One base in a
# hundred is replaced by a random one. `state` is the seed.
function uniform() { state = 16807 * state % 2147483647; return state / 2147483647 }

# Writes 100 bases from `start` on, on the forward strand if `step` is 1, else on the reverse one.
function write(file, start, step,    i, base, bases) {
    for (i = 0; i < 100; i++) {
        base = substr(molecule, start + step * i, 1)
        if (step < 0) base = substr("NTGCA", 1 + index("ACGT", base), 1)
        bases = bases (uniform() < 0.01 ? substr("ACGT", 1 + int(4 * uniform()), 1) : base)
    }
    quality = bases
    gsub(/./, "5", quality)
    printf "@pair%d\n%s\n+\n%s\n", pair, bases, quality >file
}

!/^>/ { whole = whole toupper($0) }

END {
    short = substr(whole, 1, 8469) substr(whole, 13447)
    # A molecule yields fragments in proportion to its length.
    share = deleted * length(short) / (deleted * length(short) + (1 - deleted) * length(whole))
    for (pair = 1; pair <= 10000; pair++) {
        molecule = uniform() < share ? short : whole
        size = 250 + int(100 * uniform())
        start = 1 + int((length(molecule) - size) * uniform())
        write(left, start, 1)
        write(right, start + size - 1, -1)
    }
}
