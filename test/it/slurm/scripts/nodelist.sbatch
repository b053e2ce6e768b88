#!/bin/bash
# --nodelist and --exclude choose the node.
#TEST submit -w n3 job
#TEST submit -x 'n[1,3]' --exclusive job
echo "$(hostname) $SLURM_JOB_NODELIST $SLURM_CPUS_ON_NODE"
