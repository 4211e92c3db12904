# shellcheck shell=sh disable=SC2034,SC2154
about='support vector classification'
binary=svm-train
build() { make CFLAGS="$CFLAGS" svm-train; }
# The heart disease data set, with each sample repeated 60 times with random noise.
input() {
    awk '
        function next_random() { state = 16807 * state % 2147483647; return state / 2147483647 }
        BEGIN { state = 1 }
        {
            for (copy = 0; copy < 60; copy++) {
                printf "%s", $1
                for (field = 2; field <= NF; field++) {
                    split($field, pair, ":")
                    printf " %d:%.4f", pair[1], pair[2] + next_random() / 5
                }
                print ""
            }
        }' "$1"/heart_scale >hearts
}
job='
args = ["-q", "hearts", "hearts.model"]
outputs = ["hearts.model"]'
