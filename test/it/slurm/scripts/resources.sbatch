#!/bin/bash
# Variables tell the job its CPUs, memory and time.
#TEST submit job
#TEST submit --mem-per-cpu=61440K -c 1 job
#TEST sbatch --mem=60M job || echo "refused $?" >both
#TEST SBATCH_MEM_PER_NODE=60 submit job
#SBATCH --cpus-per-task=2 --mem-per-cpu=20 -t 1:00:00
echo "$SLURM_CPUS_PER_TASK ${SLURM_MEM_PER_CPU-none} ${SLURM_MEM_PER_NODE-none} $SLURM_CPUS_ON_NODE $SLURM_JOB_CPUS_PER_NODE"
echo "$SLURM_TASKS_PER_NODE $((SLURM_JOB_END_TIME - SLURM_JOB_START_TIME))"
