# shellcheck shell=sh disable=SC2034,SC2154
about='Delaunay triangulation in three dimensions'
binary=qdelaunay
build() { cmake -DCMAKE_BUILD_TYPE=None . && make qdelaunay; }
input() {
    awk 'BEGIN {
        state = 1
        print 3, 60000
        for (number = 1; number <= 180000; number++) {
            state = 16807 * state % 2147483647
            printf "%.6f%s", state / 2147483647, number % 3 ? " " : "\n"
        }
    }' | sed 's/^3 60000/3\n60000/' >points
}
job='
args = ["i"]
stdin = { file = "input/points" }'
