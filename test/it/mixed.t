#!/bin/bash
# Tests the features against each other: self-checking jobs with random options meet random commands and faults, mostly
# while they are parked, moved, saved or recovered. mixed/README.md has the rules. MIXED_SEED and MIXED_SECONDS can be set.
# wide: a minute of random jobs, commands and faults ends without a wrong, lost or stuck job
# campaign: an hour of them, from a new seed
# time limit: 600 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
lab_need 4 --mem 768M
on_exit "lab down"
[ -z "$sanitizers" ] || skip "these nodes have too little memory for sanitizers"
needs_fail_points
needs_moves
needs_repeats

# The fixed seed draws every action.
if campaign; then
	seed=${MIXED_SEED:-$((SRANDOM % 1000000))} seconds=${MIXED_SECONDS:-3600}
else
	seed=${MIXED_SEED:-346} seconds=${MIXED_SECONDS:-30}
fi
echo "# MIXED_SEED=$seed MIXED_SECONDS=$seconds"
# A step's output is held back until it ends, so the news of each round bypass it.
exec 3>&1
play() { python3 -B "$test_dir/mixed/campaign.py" "$seed" "$seconds" 2>&3; }
try "no job is wrong, lost or stuck" play
