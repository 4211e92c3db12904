# shellcheck shell=bash disable=SC2034,SC2154
about='text dump of a binary FITS table'
packages=qfits-tools native=/usr/bin/dtfits
binary=main/dtfits
build() { ./configure && make -C src && make -C main dtfits; }
input() {
    python3 - <<'END'
import random, struct
def header(**keys):
    cards = [f"{key:8}= {value:>20}" if str(value)[0] != "'" else f"{key:8}= {value}"
             for key, value in keys.items()]
    return "".join(card.ljust(80) for card in cards + ["END"]).ljust(2880).encode()
random.seed(1)
rows = 36000
with open("stars.fits", "wb") as out:
    out.write(header(SIMPLE="T", BITPIX=8, NAXIS=0, EXTEND="T"))
    out.write(header(XTENSION="'BINTABLE'", BITPIX=8, NAXIS=2, NAXIS1=16, NAXIS2=rows, PCOUNT=0,
                     GCOUNT=1, TFIELDS=3, TTYPE1="'ID'", TFORM1="'1J'", TTYPE2="'RA'",
                     TFORM2="'1D'", TTYPE3="'MAG'", TFORM3="'1E'"))
    for i in range(rows):
        out.write(struct.pack(">idf", i, random.random() * 360, random.random() * 20))
END
}
job='args = ["stars.fits"]'
