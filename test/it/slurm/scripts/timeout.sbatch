#!/bin/bash
# The time limit ends a job.
#SBATCH -t 1
echo began
exec sleep 1000
