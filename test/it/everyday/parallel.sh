#!/bin/bash
# The jobs of GNU parallel read a pipe, and write to deleted files.
set -euo pipefail
exec parallel --keep-order -j 8 -n 8 python3 collatz.py ::: {0..63}
