#!/bin/bash
# Steps have labels, files, input and a status.
#SBATCH -n 2 -N 1
srun -l sh -c 'echo "$SLURM_PROCID $SLURM_LOCALID $SLURM_NTASKS $SLURM_STEP_ID"' | sort
srun -n 1 -o step-%s-%t printf '[%s]\n' 'a b' "it's"
echo input | srun -n 1 cat
srun -n 1 sh -c 'exit 3'
echo "status $?"
srun -n 3 true 2>/dev/null || echo "too many"
