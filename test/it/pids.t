#!/bin/bash
# Checks the blocks of PIDs that a home gives to its jobs.
# everyday: no PID repeats among the lines of a batch, despite a restart; a job that outgrows its block is still found
# campaign: the same with 1,000 lines; each of 100 jobs finds all others
# time limit: 900 s
. "${0%/*}/lib.sh"
. "${0%/*}/family.sh"
lab_need 3
unbalanced
requires "needs the usual kernel.pid_max" lab sh n1 grep -qx 4194304 /proc/sys/kernel/pid_max
# Without its history, home begins so low that the first steps do not come round.
lab sh n1 sh -c 'rm -f /run/mosix/pids; systemctl restart mosixd'
wait_for 20 no_link_down
on_exit 'end_jobs_of alice'
export FAMILY_SECONDS=800

# Prints the PID of a job's first child.
first_child() { lab sh -u alice n1 mosix-run "$@" sh -c ': & echo $!; wait'; }

goes_on() {
	local first
	first=$(first_child -n n2)
	assert_between "$(first_child -n n1)" $((first + 1)) $((first + 9))
	lab sh n1 systemctl kill -s KILL --kill-whom=main mosixd
	wait_for 20 lab sh n1 mosix-run -n n2 true
	assert_between "$(first_child -n n3)" $((first + 2)) $((first + 29)) "after the restart"
}
try "a job's PIDs follow those of the job before it, also after a crash of mosixd" goes_on

# Starts a job whose child sleeps. The file NAME.pid gets the PID of that child.
sleeper() { # NAME NODE [COMMAND-BEFORE]
	lab sh -u alice n1 rm -f "$1.pid"
	lab sh -u alice n1 mosix-run -J "$1" -n "$2" sh -c "${3:-:}; sleep 1000 & echo \$! >$1.pid; wait" >"$test_tmp/$1" 2>&1 &
}
pid_of() { wait_for 20 lab sh -u alice n1 test -s "$1.pid" && lab sh -u alice n1 cat "$1.pid"; }

# The test skips the job's PIDs, which takes less time than to use them up.
outgrown() {
	local large next
	lab sh -u alice n1 rm -f grow
	sleeper filler n1 # the next blocks are smaller than a search reaches
	pid_of filler
	sleeper large n2 'echo 1 >large.pid; until [ -e grow ]; do sleep 0.05; done'
	large=$!
	pid_of large
	sleeper next n3
	next=$(pid_of next)
	lab sh -u alice n1 rm large.pid
	lab sh n2 sh -c 'nsenter -t "$(pgrep -of "^sh -c echo 1 >large")" -p sh -c "echo $0 >/proc/sys/kernel/ns_last_pid"' \
		$((next + 100))
	lab sh -u alice n1 touch grow
	assert_between "$(pid_of large)" $((next + 101)) $((next + 1000))
	lab sh -u alice n1 mosix-run -n n3 sh -c 'kill -0 "$(cat next.pid)" && kill "$(cat large.pid)"'
	wait $large
	assert_match "$(<"$test_tmp/large")" 'has outgrown its block of PIDs'
	end_jobs_of alice || true
}
try "a job that has outgrown its block is still found, and its user is told" outgrown

outgrown_later() {
	local large ended
	lab sh -u alice n1 rm -f grow
	sleeper large n2 'echo 1 >large.pid; until [ -e grow ]; do sleep 0.05; done; exit'
	large=$!
	pid_of large
	ended=$(first_child -n n1)
	lab sh n2 sh -c 'nsenter -t "$(pgrep -of "^sh -c echo 1 >large")" -p sh -c "echo $0 >/proc/sys/kernel/ns_last_pid"' "$ended"
	lab sh -u alice n1 touch grow
	wait $large
	assert_match "$(<"$test_tmp/large")" 'has outgrown its block of PIDs'
}
try "its user is also told if it repeats the PIDs of a job that has ended meanwhile" outgrown_later

batch() { # LINES
	assert_eq "$(family <<-SH
		yes 'for i in 1 2 3 4 5; do : & echo \$!; done; wait' | head -n $1 | mosix-batch -j 4 | sort -u | wc -l
	SH
	)" $((5 * $1)) "different PIDs"
}
lines=80
! campaign || lines=1000
try "no PID repeats in $lines lines of a batch" batch $lines

# Each job looks for the children of all others, also for those that have started after it.
neighbours() { # JOBS
	assert_eq "$({ echo "jobs=$1" && cat; } <<-'SH' | family
		program neighbour /bin/sh <<-'END'
			sleep 1000 & echo $! >new.$1; mv new.$1 pid.$1
			until [ -e go ]; do sleep 0.5; done
			for pid in $(cat pid.*); do kill -0 $pid; done; : >done.$1
			until [ -e end ]; do sleep 0.5; done
			kill $!; wait
		END
		for i in $(seq $jobs); do mosix-run -n n$((i % 3 + 1)) neighbour $i & await pid.$i; done
		: >go
		for i in $(seq $jobs); do await done.$i; done
		: >end; wait; sort -u pid.* | wc -l
	SH
	)" "$1"
}
! campaign || try "each of 100 jobs finds the processes of all others" neighbours 100
