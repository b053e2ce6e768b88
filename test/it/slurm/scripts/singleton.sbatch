#!/bin/bash
# Jobs with one name run in turn.
#TEST for i in 1 2 3; do submit job $i; done
#SBATCH -J lonely -d singleton -o /dev/null
sleep 0.$((4 - $1))
echo "$1" >>order
