#!/bin/bash
# scancel ends one task of an array.
#TEST id=$(submit job); await test -e began; scancel "${id}_1"
#SBATCH -a 1-2
[ "$SLURM_ARRAY_TASK_ID" = 2 ] || { touch began; exec sleep 1000; }
