#!/bin/bash
# A script without options gets the defaults.
echo out
echo err >&2
echo "$SLURM_JOB_NAME $SLURM_JOB_ID $SLURM_JOBID $SLURM_JOB_NUM_NODES $SLURM_PROCID ${SLURM_NTASKS-none} $(cat)"
