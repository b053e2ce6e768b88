#!/bin/bash
# Draws what a job and others do to its files between checkpoint and restore (restores/run.py).
# RESTORES='--seed 7 --stories 1' repeats a story that has failed.
# everyday: a restore or recovery destroys no newer bytes, and names each file that may be wrong
# campaign: 1,000 such restores and recoveries
# time limit: 3600 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
lab_need 2
unbalanced
on_exit 'lab sh n1 rm -rf /srv/restores /home/alice/r'
lab push n1 "$test_dir/restores" /srv/restores
count=20
! campaign || count=1000

# shellcheck disable=SC2086
play() { lab sh n1 python3 -B /srv/restores/run.py /home/alice/r --stories $count ${RESTORES:-} </dev/null; }
try "restores and recoveries keep all bytes, and warn of wrong results" play
