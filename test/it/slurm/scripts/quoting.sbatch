#!/bin/bash
# Directives have quotes and comments, and end at the first command.
#SBATCH --job-name="a b#c" -o 'out file' # -o other
  #SBATCH -o indented

##SBATCH -o twice
#SBATCH --error errors
echo "$SLURM_JOB_NAME"
#SBATCH -o late
