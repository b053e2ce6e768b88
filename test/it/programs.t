#!/bin/bash
# Moves real programs n1 -> n2 -> n3 -> n1 while they work; their output must be that of an unmoved run.
# everyday: real programs move while they work; their output is that of an unmoved run
# campaign: more programs, larger inputs
# time limit: 900 s
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
lab_need 4
unbalanced

# round_trip NAME SETUP COMMAND FILE...: runs COMMAND as alice, once directly and then repeatedly as a job, until the
# job has moved n1 -> n2 -> n3 -> n1. The FILEs that it creates and its output ("said") must be the same each time.
# SETUP prepares the working directory for both runs.
round_trip() {
	local name=$1 setup=$2 command=$3 node at=n1
	shift 3
	job_dir "$name.ref"
	lab sh -u alice n1 bash -c "cd work/$name.ref && $setup && rm -rf ../$name && cp -r . ../$name &&
		{ $command; } >said 2>&1 </dev/null"
	lab push n1 - "$job_base/work/$name/job.sh" <<-SH
		until [ -e moved ]; do
			{ $command; } >said 2>&1 </dev/null || exit
			for f in said $*; do cmp \$f ../$name.ref/\$f || exit; done
		done
	SH
	job_start "$name" -- "bash job.sh"
	for node in n2 n3 n1; do
		wait_for 20 job_worked "$name" $at
		job_move "$name" $node
		at=$node
	done
	wait_for 20 job_worked "$name" $at
	lab sh n1 touch "$job_base/work/$name/moved"
	job_wait "$name" 120 || {
		lab sh n1 cat "$job_base/work/$name/out"
		return 1
	}
}

payload() {
	local f
	payload_install
	for f in deputy_checks.py terminal_checks.py; do lab push n1 "$test_dir/$f" "$job_base/$f"; done
}
on_terminal() { lab sh -u alice n1 python3 terminal_checks.py "$1"; }
try_or_end "payload programs are built" payload

# lines COUNT: prints a shell command that writes COUNT lines of numbers, each of about 70 bytes
lines() { echo "perl -e 'srand 7; print join(\" \", map { int rand 100000 } 1..12), \"\\n\" for 1..$1' >input"; }

try "a shell script with children and pipes" round_trip tree : '/home/alice/payload/tree.sh 10'
try "a script that calls sqlite3 for each transaction" round_trip database : '/home/alice/payload/database.sh 20 test.db'
try "xz" round_trip xz "$(lines 40000)" 'xz -1 -k -f -T1 input' input.xz
try "sort of a file larger than its buffer" round_trip sort "$(lines 60000)" 'sort -S 1M -T . -o sorted input input' sorted
try "make -j2 with gcc" round_trip make '/home/alice/payload/mkproject . 4 20' 'make -s -B -j2 | sort && ./prog' prog
if campaign; then
	try "threads, shared memory, timers, signals, an unlinked open file" \
		round_trip allsorts : 'rm -f allsorts.log; /home/alice/payload/allsorts 300' allsorts.log
	try "python3 with threads" round_trip threads : '/home/alice/payload/threads.py 100'
	try "a large database" round_trip database : '/home/alice/payload/database.sh 200 test.db'
	try "xz of a 100 MB file" round_trip xz "$(lines 1500000)" 'xz -1 -k -f -T1 input' input.xz
	try "sort of 200 MB" round_trip sort "$(lines 1500000)" 'sort -S 4M -T . -o sorted input input' sorted
	try "make of a larger project" \
		round_trip make '/home/alice/payload/mkproject . 24 40' 'make -s -B -j2 | sort && ./prog' prog
fi

# These programs move more often: user input and moves alternate.
try "a program that reads its terminal" on_terminal reader
! campaign || try "a program that reads single keys" on_terminal raw
try "a pager" on_terminal pager
try "a terminal that is closed, after a move" on_terminal hangup

try "nothing is left" wait_for 10 no_leftovers
