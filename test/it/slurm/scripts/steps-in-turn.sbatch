#!/bin/bash
# Steps wait for free CPUs.
#SBATCH -n 2 -N 1
for i in 1 2 3 4 5; do
	srun -Q -n 1 --exact sh -c 'if mkdir a; then d=a; else mkdir b && d=b; fi 2>/dev/null; sleep 0.3; rmdir "$d" && echo $0' $i &
done >unsorted
wait
sort unsorted && rm unsorted
