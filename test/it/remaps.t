#!/bin/bash
# Moves payload/remaps, whose threads move their mappings all the time. Late pages would give it wrong bytes in some moves.
# everyday: a job has all its memory before it runs, unless its destination asks for late pages
# campaign: no wrong byte in 100 moves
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
try_or_end "threads move their mappings" begin

is_intact() {
	local lines
	lines=$(job_lines remaps)
	lab sh n1 mosixctl kill -USR1 "$(job_id remaps)"
	wait_for 20 job_more_lines remaps "$lines"
}

# The worker removes this fail point when it begins to set up late pages, and dies.
stays_intact() { # MOVES
	local i
	late_pages n1 # the job's home and first source
	test_number ckpt/late kill n2 n3
	for ((i = 0; i < $1; i++)); do
		job_move remaps n$((i % 2 + 2))
		is_intact || {
			lab sh n1 cat "$job_base/work/remaps/err"
			return 1
		}
	done
	lab sh n2 test -e /run/mosix-fail/ckpt.late
	lab sh n3 test -e /run/mosix-fail/ckpt.late
}
moves=2
! campaign || moves=100
try "by default they get no late pages, and read no wrong byte in $moves moves" stays_intact $moves

setting_applies() {
	test_number ckpt/late kill n1
	fails lab sh n1 mosixctl migrate "$(job_id remaps)" n1
	fails lab sh n1 test -e /run/mosix-fail/ckpt.late
	is_intact
}
try "the setting of the destination brings late pages back" setting_applies
