#!/bin/bash
# A script finds the place from which it was submitted, although it runs as a copy.
#TEST submit job argument; submit "$PWD/job"
path=$(scontrol show job "$SLURM_JOB_ID" | awk -F= '/Command=/ { print $2 }')
echo "${path/#$SLURM_SUBMIT_DIR/FOLDER}"
