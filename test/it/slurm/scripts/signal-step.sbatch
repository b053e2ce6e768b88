#!/bin/bash
# --signal warns the steps of the time limit, but not the script.
#SBATCH -t 1 --signal=USR1@50
trap 'echo the script was warned' USR1
srun bash -c 'trap "echo warned; exit 0" USR1; while :; do sleep 0.2; done 2>/dev/null' 2>/dev/null
