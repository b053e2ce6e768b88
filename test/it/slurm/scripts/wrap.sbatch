#!/bin/bash
# A job comes from --wrap or standard input, and --wait gives its status.
#TEST submit --wrap 'echo "$SLURM_JOB_NAME"; false'
#TEST submit <job
#TEST sbatch -W --wrap 'exit 5' -o /dev/null; echo $? >waited
echo "$SLURM_JOB_NAME"
