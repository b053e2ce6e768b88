#!/bin/bash
# srun makes a job of its own.
#TEST echo input | srun -Q sh -c 'cat; echo "$SLURM_JOB_NAME $SLURM_PROCID"; exit 4' >one 2>/dev/null; echo $? >>one
#TEST srun -Q -N 2 -l printenv SLURM_NODEID | sort >two
