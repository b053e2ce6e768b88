#!/bin/bash
# Moves payload/remaps, whose threads move, unmap and fork their mappings all the time.
# everyday: a job has all its memory before it runs
# campaign: no wrong byte in 100 moves, or in as many as REMAPS_MOVES says
# time limit: 900 s
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
lab_need 3
unbalanced
needs_moves
needs_fail_points
on_exit 'end_jobs_of alice; each_node_up rm -rf /run/mosix-fail'

begin() {
	lab push n1 "$test_dir/../payload/remaps.c" /tmp/remaps.c
	lab sh -u alice n1 gcc -O2 -D_GNU_SOURCE -pthread -o remaps /tmp/remaps.c
	job_dir remaps
	job_start remaps -n n1 -- "$job_base/remaps"
	wait_for 20 job_more_lines remaps 0
}
try_or_end "threads move their mappings, unmap them and fork" begin

is_intact() {
	local lines
	lines=$(job_lines remaps)
	lab sh n1 mosixctl kill -USR1 "$(job_id remaps)"
	wait_for 20 job_more_lines remaps "$lines"
}

stays_intact() { # MOVES
	local i
	test_number ckpt/huge-pages 0 n3
	for ((i = 0; i < $1; i++)); do
		job_move remaps n$((i % 2 + 2))
		is_intact || {
			lab sh n1 cat "$job_base/work/remaps/err"
			return 1
		}
	done
}
moves=2
! campaign || moves=${REMAPS_MOVES:-100}
try "they read no wrong byte in $moves moves" stays_intact $moves
