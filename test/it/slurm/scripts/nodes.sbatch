#!/bin/bash
# srun spreads tasks over three nodes.
#SBATCH -N 3 --ntasks-per-node=2
echo "$SLURM_JOB_NUM_NODES $SLURM_NTASKS $SLURM_TASKS_PER_NODE $SLURM_JOB_CPUS_PER_NODE"
scontrol show hostnames | sort | xargs
srun sh -c 'echo "$SLURM_PROCID $SLURM_NODEID $SLURM_LOCALID $1"' sh "it's a b" | sort
srun sh -c 'echo "$(hostname) $SLURMD_NODENAME"' | sort
srun -N 1 -n 1 -w n2 hostname
srun sh -c 'exit $((SLURM_PROCID == 5 ? 9 : 0))' 2>/dev/null
