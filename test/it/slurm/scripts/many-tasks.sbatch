#!/bin/bash
# A job gets as many nodes as its tasks need.
#SBATCH -n 4
echo "$SLURM_NTASKS"
srun printenv SLURM_PROCID | sort
