#!/bin/bash
# GNU parallel deals its input out to the jobs.
set -euo pipefail
seq 0 63 | parallel --pipe --keep-order -j 8 -N 8 python3 collatz.py
