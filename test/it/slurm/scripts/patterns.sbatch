#!/bin/bash
# The names of output files have patterns.
#SBATCH -J name -o %x.%j.%u.%%.out -e %9j.%A.%3t.%n.err
echo out
echo err >&2
