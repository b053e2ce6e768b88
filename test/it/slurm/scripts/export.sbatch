#!/bin/bash
# --export chooses the variables.
#TEST export A=1 B=2
#TEST submit job
#TEST submit --export=ALL,B=3,C=4 job
#TEST submit --export=A,C=5 job
#TEST submit --export=NONE job
echo "${A-none} ${B-none} ${C-none}"
