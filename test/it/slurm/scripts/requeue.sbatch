#!/bin/bash
# A job puts itself back into the queue.
#TEST id=$(submit job); await grep -qs 'try 1' log
#SBATCH --requeue --open-mode=append -o log
echo "try ${SLURM_RESTART_COUNT:-0} of $SLURM_JOB_ID"
[ "${SLURM_RESTART_COUNT:-0}" = 1 ] || { scontrol requeue "$SLURM_JOB_ID"; exec sleep 1000; }
