#!/bin/bash
# --chdir and --input give the job its folder and input.
#TEST seq 3 >numbers
#TEST mkdir sub
#TEST submit -D sub -i ../numbers job
tac
basename "$PWD"
basename "$SLURM_SUBMIT_DIR"
