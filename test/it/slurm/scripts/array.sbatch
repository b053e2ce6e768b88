#!/bin/bash
# Each task of an array has its variables, file and state.
#SBATCH --array=1-7:3
echo "$SLURM_ARRAY_JOB_ID $SLURM_ARRAY_TASK_ID $SLURM_ARRAY_TASK_MIN $SLURM_ARRAY_TASK_MAX $SLURM_ARRAY_TASK_COUNT"
echo "$SLURM_ARRAY_TASK_STEP"
exit $((SLURM_ARRAY_TASK_ID == 4 ? 3 : 0))
