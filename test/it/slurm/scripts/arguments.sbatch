#!/bin/bash
# The script gets its arguments unchanged, and the command line overrides its directives.
#TEST submit -J typed job 'two words' '' --mem=3 '$x*' "it's"
#SBATCH -J written
printf '[%s]\n' "$SLURM_JOB_NAME" "$@"
