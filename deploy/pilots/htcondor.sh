#!/bin/sh
# The executable of htcondor.sub. It execs the worker, so that HTCondor's signals reach it directly.
# The data folder is in the job's scratch space, which is removed afterwards. The invite is passed
# in the environment, because other users can see command-line arguments.
MANYHANDS_INVITE=$(cat manyhands.invite)
export MANYHANDS_INVITE
exec ./manyhands worker --yes \
    --data "${_CONDOR_SCRATCH_DIR:?not an HTCondor job}/worker" \
    --slots auto --until-idle 10m --grace 25s
