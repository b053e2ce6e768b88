#!/usr/bin/awk -f
# A script may have any interpreter.
#SBATCH -o result
BEGIN { print 6 * 7, ENVIRON["SLURM_JOB_NAME"] }
