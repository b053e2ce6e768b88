#!/bin/bash
# Kills and hangs the processes that look at a job (job/guest/inspector.h). The job runs on n2, and its home is n1.
# wide: a crash or hang of the processes that inspect a job never harms the job
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
relayed_output
lab_need 4
unbalanced
needs_fail_points

on_exit "each_node_up rm -rf /run/mosix-fail"

unknown='cannot be inspected now'

# arm POINT ACTION: an inspector may have the user's rights, and must be able to change the directory
arm() { test_number "$1" "$2" n2; }
disarm() { lab sh n2 rm -rf /run/mosix-fail; }
reaches() { wait_for 5 lab sh n2 test -e "/run/mosix-fail/$1.reached"; }
ctl() { lab sh n1 mosixctl "$1" "$(job_id seen)" "${@:2}" 2>&1; }
field_is() { assert_eq "$(job_field seen "$1")" "$2" "$1"; }
can_move() { ctl explain --json | grep '"movable": true'; }
no_inspector() { ! lab sh n2 pgrep -x mosix-inspect; }

# The job has a deputy, so its output passes through the guest. /proc shows its descriptors only to root.
begin() {
	job_dir seen
	lab sh -u alice n1 sh -c 'cat >work/seen/job.py' <<-'PY'
		import ctypes, os, signal, time
		ctypes.CDLL(None).prctl(4, 0) # PR_SET_DUMPABLE
		signal.signal(signal.SIGUSR1, lambda *_: os.write(2, b"signal\n"))
		signal.signal(signal.SIGUSR2, lambda *_: os.open("/proc/thread-self/stat", os.O_RDONLY))
		while True:
		    os.write(1, b"line\n")
		    time.sleep(0.02)
	PY
	job_start seen -n n2 -- 'python3 job.py'
	job_goes_on seen
}
try_or_end "a job runs on n2" begin

explain_crashes() {
	arm inspect.running kill
	assert_match "$(ctl explain)" "$unknown"
	job_goes_on seen
	can_move
}
try "explain cannot tell if its inspector crashes, and can the next time" explain_crashes

move_fails() { # POINT ACTION
	disarm
	test_number guest/inspect-seconds 2 n2
	arm "$1" "$2"
	assert_match "$(ctl migrate n3)" "$unknown"
	wait_for 5 no_inspector
	disarm
	job_goes_on seen
	field_is node 2
}
try "a move is refused if the inspector crashes" move_fails inspect.running kill
try "the frozen job is thawed if the inspector crashes" move_fails inspect.frozen kill
try "the frozen job is thawed if the inspector hangs" move_fails inspect.frozen pause

is_served() {
	local before
	before=$(lab sh n1 grep -c signal "$job_base/work/seen/err" || true)
	job_goes_on seen
	lab sh n1 mosixctl kill -USR1 "$(job_id seen)"
	wait_for 5 lab sh n1 sh -c "[ \$(grep -c signal $job_base/work/seen/err) -gt $before ]"
}

slow_explain() {
	local first second
	arm inspect.running pause
	can_move &
	first=$!
	reaches inspect.running
	can_move &
	second=$!
	is_served
	# shellcheck disable=SC2016
	assert_eq "$(lab sh n2 sh -c 'ps -o fsuser= -p $(pgrep -x mosix-inspect)')" alice "the inspector's user"
	disarm
	wait "$first"
	wait "$second"
}
try "output and signals pass while explain waits for its inspector" slow_explain

slow_move() {
	local move
	arm inspect.running pause
	ctl migrate n3 &
	move=$!
	reaches inspect.running
	is_served
	disarm
	wait "$move"
	job_move seen n2
}
try "output and signals pass while a move waits for its inspector" slow_move

stops_and_continues() {
	lab sh n1 mosixctl kill -STOP "$(job_id seen)"
	wait_for 5 field_is state stopped
	wait_for 5 lab sh n1 grep -q '^State:.T' "/proc/$(job_field seen pid)/status"
	lab sh n1 kill -CONT "$(job_field seen pid)"
	wait_for 5 field_is state running
}

other_sampler() { lab sh n2 pgrep -x mosix-usage | grep -vx "$1"; }
sampler_fails() {
	local sampler
	wait_for 5 other_sampler none
	sampler=$(other_sampler none)
	lab sh n2 kill -STOP "$sampler"
	is_served
	stops_and_continues
	lab sh n2 kill -KILL "$sampler"
	wait_for 5 other_sampler "$sampler"
	is_served
}
try "ps shows a stop while the sampler of usage hangs, and a dead sampler is replaced" sampler_fails

thaw_crashes() {
	ctl freeze
	wait_for 5 lab sh n2 sh -c 'find /sys/fs/cgroup -path "*/jobs/*/cgroup.events" | xargs grep -q "frozen 1"'
	arm daemon.guest.thaw kill
	ctl continue
	wait_for 5 log_has n2 'continues, but its system calls'
	is_served
}
try "a frozen job continues if the process that traces it for mosixd crashes" thaw_crashes

has_obstacle() { assert_match "$(ctl explain)" 'files of threads cannot move'; }
hidden_descriptor() {
	lab sh n1 mosixctl kill -USR2 "$(job_id seen)"
	wait_for 5 has_obstacle
}
try "the inspector sees descriptors that /proc hides from the job's user" hidden_descriptor

ends_during_explain() {
	local explain
	arm inspect.running pause
	ctl explain >"$test_tmp/explain" &
	explain=$!
	reaches inspect.running
	lab sh n1 mosixctl kill -TERM "$(job_id seen)"
	wait_for 5 job_ended seen
	wait "$explain" || true
	assert_match "$(<"$test_tmp/explain")" 'not running here'
	wait_for 10 no_leftovers
	wait_for 5 lab sh n2 sh -c '! pgrep -l "mosix-(inspect|usage)"'
}
try "a job ends while its inspector hangs, and nothing is left" ends_during_explain
