#!/bin/bash
# Checks that a program under mosix-run behaves as it does without it, at home and on another node. Most of the tests
# are in deputy_checks.py.
# everyday: mosix-run behaves as the program would: streams, signals, terminal, at home and elsewhere
# campaign: 200 MB through its pipes
# time limit: 400 s
. "${0%/*}/lib.sh"
lab_need 2
unbalanced
megabytes=4
! campaign || megabytes=200

nothing_left() {
	wait_for 10 none_left
}

none_left() {
	local rows
	rows=$(lab sh n1 mosixctl ps --all --json) || return 1
	[ "$(python3 -c 'import json, sys; print(len(json.load(sys.stdin)["jobs"]))' <<<"$rows")" = 0 ] || {
		echo "$rows"
		return 1
	}
}

# has_lines COUNT: succeeds if the file "out" has more than COUNT lines
has_lines() { [ "$(lab sh n1 sh -c 'wc -l </home/alice/out')" -gt "$1" ]; }

# A deputy outlives the daemon of its node, and learns of the job's end from the next daemon.
restarted_daemon() { # OPTIONS
	local lines
	lab sh -u alice n1 rm -f out status end
	lab sh -u alice n1 bash -c "
		mosix-run --pipe-output $1 sh -c 'i=0; until [ -e end ]; do i=\$((i + 1)); echo \$i; sleep 0.05; done; exit 7' >out
		echo \$? >status" &
	wait_for 20 has_lines 5
	lab sh n1 systemctl restart mosixd
	wait_for 20 has_lines "$(lab sh n1 sh -c 'wc -l </home/alice/out')"
	lab sh n1 systemctl kill --kill-whom=main -s KILL mosixd
	wait_for 20 has_lines "$(lab sh n1 sh -c 'wc -l </home/alice/out')"
	lab sh -u alice n1 touch end
	wait $!
	assert_eq "$(lab sh n1 cat /home/alice/status)" 7 "exit status"
	lines=$(lab sh n1 cat /home/alice/out)
	assert_eq "$lines" "$(seq "$(wc -l <<<"$lines")")" "output"
}

# kill -9 of the deputy ends the job on the other node.
killed_deputy() {
	local mark=100.$RANDOM$RANDOM
	lab sh -u alice n1 bash -c "mosix-run -n n2 sleep $mark >/dev/null 2>&1 </dev/null & echo \$!" >"$test_tmp/pid"
	wait_for 10 lab sh n2 pgrep -f "^sleep $mark"
	lab sh n1 kill -9 "$(cat "$test_tmp/pid")"
	wait_for 10 fails lab sh n2 pgrep -f "^sleep $mark"
}

lab push n1 "$test_dir/deputy_checks.py" /home/alice/deputy_checks.py
for options in "" "-n n2"; do
	steps_of "${options:-at home}" \
		lab sh -u alice n1 env JOB_OPTIONS="$options" BULK_MB=$megabytes python3 deputy_checks.py
	try "the job survives a restart and a kill of mosixd, ${options:-at home}" restarted_daemon "$options"
done
try "kill -9 of mosix-run ends a job elsewhere" killed_deputy
try "no job is left" nothing_left
