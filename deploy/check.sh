#!/usr/bin/env bash
# Verifies the service files with systemd-analyze, and runs the pilot scripts (workers as batch
# jobs) with a stub worker. Needs a debug build and PyYAML.
set -euo pipefail
cd "$(dirname "$0")/.."
manyhands=$(realpath -e "${CARGO_TARGET_DIR:-target}/debug/manyhands")
cd deploy/systemd

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
printf '#!/bin/sh\n' > "$work/manyhands"
chmod 755 "$work/manyhands"

check() {
    systemd-analyze verify --man=no --recursive-errors=no "$@"
}

for unit in *.service; do
    sed "s|/usr/local/bin/manyhands|$work/manyhands|" "$unit" > "$work/$unit"
    check "$work/$unit"
    echo "$unit: ok"
done

# The user unit that `manyhands worker install` writes.
HOME=$work XDG_CONFIG_HOME=$work/config "$manyhands" worker install --no-start --yes \
    --join manyhands+plain://127.0.0.1:9/ >/dev/null
XDG_RUNTIME_DIR=$work check --user "$work/config/systemd/user/manyhands-worker.service"
echo "manyhands-worker.service of a user: ok"

# The pilot scripts. The stub worker records its arguments, and can wait for SIGTERM.
cd ../pilots
pilot=$work/pilot
mkdir -p "$pilot/scratch"
cat > "$pilot/manyhands" <<'SH'
#!/bin/sh
trap 'kill $!; echo drained >> "$PILOT/log"; exit 0' TERM
: "${MANYHANDS_INVITE:?}"
echo "$*" > "$PILOT/log"
if [ -n "${PILOT_STAYS:-}" ]; then sleep 60 & wait; fi
SH
chmod 755 "$pilot/manyhands"
export PILOT=$pilot PATH=$pilot:$PATH MANYHANDS_INVITE=manyhands+plain://127.0.0.1:9/

# The script succeeds when there is no work, and removes its folder.
TMPDIR=$pilot/scratch ./slurm.sh
[[ -z $(ls "$pilot/scratch") ]]
rm "$pilot/log"
# The script forwards SIGTERM, and waits until the worker has drained.
PILOT_STAYS=1 TMPDIR=$pilot/scratch ./slurm.sh &
script=$!
until [[ -n $(ls "$pilot/scratch") && -s $pilot/log ]]; do sleep 0.05; done
kill -TERM "$script"
wait "$script"
grep -q drained "$pilot/log"
cp "$pilot/log" "$work/arguments"
echo "slurm.sh: ok"

echo "$MANYHANDS_INVITE" > "$pilot/manyhands.invite"
(cd "$pilot" && _CONDOR_SCRATCH_DIR=$pilot/scratch sh "$OLDPWD/htcondor.sh")
cat "$pilot/log" >> "$work/arguments"
if command -v condor_submit >/dev/null; then
    condor_submit -dry-run /dev/null htcondor.sub >/dev/null
    echo "htcondor.sub: ok"
else
    echo "htcondor.sh: ok; htcondor.sub was not checked, because condor_submit is missing"
fi

python3 - kubernetes.yaml >> "$work/arguments" <<'PY'
import sys, yaml
job = yaml.safe_load(open(sys.argv[1]))
assert (job["apiVersion"], job["kind"]) == ("batch/v1", "Job")
pod = job["spec"]["template"]["spec"]
worker = pod["containers"][0]
volumes = {volume["name"] for volume in pod["volumes"]}
assert {mount["name"] for mount in worker["volumeMounts"]} == volumes
args = worker["args"]
assert all(isinstance(arg, str) for arg in args), args
grace = args[args.index("--grace") + 1]
assert int(grace.removesuffix("s")) < pod["terminationGracePeriodSeconds"], grace
print(*args)
PY
echo "kubernetes.yaml: ok"

# Every option that the pilots use must exist.
"$manyhands" worker --help > "$work/help"
grep -oE -- '--[a-z][a-z-]*' "$work/arguments" | sort -u | while read -r option; do
    grep -qE -- "$option( |$)" "$work/help" || { echo "the worker has no $option"; exit 1; }
done
echo "options of the pilots: ok"
