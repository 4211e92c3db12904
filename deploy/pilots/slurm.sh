#!/bin/bash
# Runs a worker as a Slurm job. It exits after ten minutes without work, or when it is preempted.
# Unfinished units resume on other hosts from their checkpoints.
#
#   (umask 077; manyhands invite --data grid --role worker --uses 1000 > ~/manyhands.invite)
#   sbatch --array=1-100 slurm.sh
#
# With `invite --volunteer NAME`, all these workers count as one volunteer, so they cannot confirm
# each other's results. `--slots auto` uses SLURM_CPUS_PER_TASK cores and half of the job's memory.
# Submitting this job is your consent to compute, hence --yes.
#SBATCH --job-name=manyhands
#SBATCH --nodes=1
#SBATCH --ntasks=1
#SBATCH --cpus-per-task=4
#SBATCH --mem=8G
#SBATCH --time=08:00:00
#SBATCH --requeue
# If the site has a preemptible partition, use it:
##SBATCH --partition=preempt
# Send SIGTERM to this script a minute before the time limit. The script forwards it.
#SBATCH --signal=B:TERM@60
#SBATCH --output=manyhands-%A-%a.log
set -euo pipefail

# Pass the invite in the environment, because other users can see command-line arguments.
MANYHANDS_INVITE=${MANYHANDS_INVITE:-$(< "$HOME/manyhands.invite")}
export MANYHANDS_INVITE
# A temporary data folder. A persistent folder per node would keep the host's reputation and cache,
# but then only one job can run on each node.
data=$(mktemp -d "${SLURM_TMPDIR:-${TMPDIR:-/tmp}}/manyhands.XXXXXX")
trap 'rm -rf "$data"' EXIT

# The first signal drains the worker; a second one stops it immediately.
signals=0
worker=
trap 'signals=$((signals + 1)); [[ -z $worker ]] || kill -TERM "$worker"' TERM
manyhands worker --yes --data "$data" --slots auto --until-idle 10m --grace 25s &
worker=$!
((signals == 0)) || kill -TERM "$worker"
while :; do
    signals_before=$signals
    wait "$worker" && code=0 || code=$?
    # A signal interrupts `wait` while the worker is still running.
    ((signals > signals_before)) || exit "$code"
done
