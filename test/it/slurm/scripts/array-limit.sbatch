#!/bin/bash
# An array runs no more tasks at once than its limit.
#SBATCH -a 0,2-3%1 -o task-%3a
mkdir alone && echo alone && sleep 0.3 && rmdir alone
