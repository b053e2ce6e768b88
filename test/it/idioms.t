#!/bin/bash
# Compares generated programs in bash and Python with --spread and without it (idioms/run.py).
# IDIOMS='--seed 7 --programs 1' repeats a program that has failed.
# everyday: programs that share files, pipes, locks and signals give the plain run's result with --spread
# campaign: 2,000 such programs
# time limit: 3600 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
lab_need 3
unbalanced
on_exit 'lab sh n1 rm -rf /srv/idioms'
lab push n1 "$test_dir/idioms" /srv/idioms
count=16
! campaign || count=2000

# shellcheck disable=SC2086
compare() { lab sh -u alice n1 python3 -B /srv/idioms/run.py /home/alice --programs $count ${IDIOMS:-} </dev/null; }
try "generated programs give the same result with --spread" compare
