# shellcheck shell=bash disable=SC2034,SC2154
about='n-gram language models'
packages='irstlm cmake' native=/usr/lib/irstlm/bin/tlm
binary=inst/bin/tlm libraries=zlib
build() { cmake -DCMAKE_INSTALL_PREFIX="$PWD/inst" -DCXX0=ON . && make tlm; }
input() { cat "$1"/src/*.cpp >train.txt && cat "$1"/src/*.h >test.txt; }
job='args = ["-tr=train.txt", "-te=test.txt", "-n=3", "-lm=msb", "-o=model.arpa"]
outputs = ["model.arpa"]'
# It prints the time with system("date").
compare=(--ignore UTC)
