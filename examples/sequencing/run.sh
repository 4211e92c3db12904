#!/usr/bin/env bash
# Builds minimap2 and SQLite, simulates reads, and runs the pipeline both on a grid of two workers
# on this machine and natively. Usage: run.sh [FOLDER], for the results. WORK names a folder for the
# builds, as for ../programs/build.sh.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=examples/grid.sh
. "$here/../grid.sh" "${1:-sequencing-results}"
manyhands=$MANYHANDS recipes=$here/../programs pins=$root/deploy/sources/pins.txt
work=${WORK:-${XDG_CACHE_HOME:-$HOME/.cache}/manyhands/programs}
# shellcheck source=examples/programs/recipes.sh
. "$recipes/recipes.sh"

study=$scratch/study native=$scratch/native
declare -A deleted=([control]=0 [mild]=0.3 [severe]=0.7)

prepare() {
    mkdir -p "$study/reads"
    for program in minimap2 sqlite3; do
        build_once "$program" native
        build_once "$program" grid
        cp "$work/$program/grid/$program" "$study/$program.wasm"
    done
    cp "$here"/{job.toml,samples.csv,*.sql} "$study"
    cp "$work/minimap2/native/test/MT-human.fa" "$study/reference.fa"
    local seed=1000
    while IFS=, read -r sample lane left right; do
        awk -f "$here/reads.awk" -v "state=$((seed += 1000))" -v "deleted=${deleted[$sample]}" \
            -v "left=$study/$left" -v "right=$study/$right" "$study/reference.fa"
    done < <(tail -n +2 "$here/samples.csv")
}

run_natively() (
    PATH=$work/minimap2/native:$work/sqlite3/native:$PATH
    mkdir -p "$native/depth" && cd "$native"
    minimap2 -v1 -x sr -d reference.mmi "$study/reference.fa"
    while IFS=, read -r sample lane left right; do
        mkdir -p "$sample/lanes"
        minimap2 -v1 -x sr -c -o "$sample/lanes/$lane.paf" reference.mmi "$study"/{"$left","$right"}
    done < <(tail -n +2 "$here/samples.csv")
    for sample in "${!deleted[@]}"; do
        (cd "$sample" && sqlite3 -bail <"$here/depth.sql") >"depth/$sample.json"
    done
    sqlite3 -bail <"$here/summary.sql" >stdout
)

prepare
run_on_grid "$study/job.toml"
run_natively

while IFS=, read -r sample lane _; do
    cmp "$native/$sample/lanes/$lane.paf" "$results"/align/*"${sample}_$lane.paf"
done < <(tail -n +2 "$here/samples.csv")
for output in stdout depth.svg; do cmp "$native/$output" "$results/summary/0-$output"; done
cat "$results/summary/0-stdout"
echo "The alignments, the table and the plot equal those of the native pipeline."
echo "The plot is $results/summary/0-depth.svg"
