#!/bin/bash
# Draws pairs of a job and another program that meet through a name, and compares them with plain runs (pairs/run.py).
# wide: 60 pairs; PAIRS=2000 PAIRS_SEED=7 PAIRS_KINDS='group tcp' choose others
# campaign: 2,000 pairs from a new seed
# time limit: 1800 s
. "${0%/*}/lib.sh"
lab_need 2
unbalanced

seed=1 count=60
! campaign || seed=$((RANDOM * 10000)) count=2000
seed=${PAIRS_SEED:-$seed} count=${PAIRS:-$count}

pairs() {
	on_exit 'lab sh n1 rm -rf /srv/pairs'
	lab push n1 "$test_dir/pairs" /srv/pairs
	# shellcheck disable=SC2086
	lab sh -u alice n1 python3 -B /srv/pairs/run.py "$seed" "$count" ${PAIRS_KINDS:-}
}
try "$count pairs from the seed $seed see what plain programs see" pairs
