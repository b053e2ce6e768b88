#!/bin/bash
# A job submits its own script again.
#TEST submit job outer; await test -e done
echo "$1 $SLURM_JOB_NAME $(squeue -h -j "$SLURM_JOB_ID" -o %t)"
[ "$1" = inner ] || sbatch --parsable -J child "$0" inner >>ids
[ "$1" = outer ] || touch "done"
