#!/bin/bash
# A script that is cancelled by name can save its work.
#TEST submit job; await test -e began; scancel --name trapper
#SBATCH -J trapper
trap 'echo saved; exit 7' TERM
sleep 1000 &
touch began
wait
