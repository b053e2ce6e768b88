#!/bin/bash
# The names of output files have patterns, and the job makes their directories.
#SBATCH -J name -o logs/%x/%x.%j.%u.%%.out -e %9j.%A.%3t.%n.err
echo out
echo err >&2
