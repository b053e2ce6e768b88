#!/bin/bash
# --signal warns the script of its time limit.
#SBATCH -t 1 --signal B:USR2@55
trap 'echo warned; exit 0' USR2
sleep 1000 &
wait
