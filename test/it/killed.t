#!/bin/bash
# Kills a job, or displaces its checkpoint, while its move from n2 to n3 or its checkpoint is paused at a fail point.
# Checks that the job ends or goes on, that ps and wait say so, and that nothing is left. The home of all jobs is n1.
# wide: a job can be ended in every state: during a move or checkpoint, frozen, or with a guest that hangs
# campaign: every fault point
# time limit: 1200 s
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/ledger.sh"
lab_need 4
unbalanced
needs_fail_points

on_exit "each_node_up rm -rf /run/mosix-fail"

install_payload() { lab push n1 "$test_dir/../payload/threads_and_memory.py" "$job_base/threads_and_memory.py"; }
try_or_end "the program is installed" install_payload

start_job() {
	each_node_up rm -rf /run/mosix-fail
	new_directory
	job=$(here mosix-run -d -n n2 -J "$name" -o out python3 "$job_base/threads_and_memory.py")
	job_goes_on "$name"
}

# pause_at NODE POINT VERB: starts a job, then its move (VERB migrate) or its checkpoint, which pauses at the fail point
pause_at() {
	start_job
	lab sh "$1" sh -c "mkdir /run/mosix-fail && echo pause >/run/mosix-fail/$2"
	here mosixctl "$3" "$job" "$([ "$3" = migrate ] && echo n3 || echo saved)" >"$test_tmp/command" 2>&1 &
	command=$!
	wait_for 10 lab sh "$1" test -e "/run/mosix-fail/$2.reached"
}
go_on() { lab sh "$1" rm -rf /run/mosix-fail; }
has_ended() { ! kill -0 "$1" 2>/dev/null; }

# kill_part NODE init|program: kills the job's first process on NODE, or its other processes, as the OOM killer would
kill_part() {
	# shellcheck disable=SC2016
	kill_listed "$1" sh -c 'for p in $(cat $(find /sys/fs/cgroup -path "*/jobs/*$0.*/cgroup.procs")); do
		grep -q "$1" /proc/$p/comm && echo $p; done' "$job" "$([ "$2" = init ] && echo mosix-init || echo python3)"
}

is_listed() { job_id "$name"; }
is_gone() { ! is_listed; }
is_gone_or_writes() { is_gone || job_more_lines "$name" "$1"; }

# ends_with STATUS-PATTERN: checks that ps and wait report the end, and that no process is left
ends_with() {
	local status=0
	wait_for 5 is_gone
	here mosixctl wait "$job" || status=$?
	assert_match "$status" "^($1)\$" "exit status of wait"
}
nothing_is_left() { wait_for 10 no_leftovers; }

# A copy that was saved before the kill may go on at the destination. 125 means that the job was lost with its init.
# criu may wait for a killed process until the worker gives up.
killed_at() { # NODE POINT VERB PART
	pause_at "$1" "$2" "$3"
	kill_part "$1" "$4"
	go_on "$1"
	wait_for 30 has_ended "$command"
	wait_for 5 is_gone_or_writes "$(job_lines "$name")"
	here mosixctl kill -KILL "$job" || is_gone
	ends_with '137|125'
	nothing_is_left
}

# The fail point stays armed, so its process hangs for good.
sigkill_at() { # NODE POINT VERB
	pause_at "$@"
	here mosixctl kill -KILL "$job"
	ends_with 137
	wait_for 5 has_ended "$command"
	nothing_is_left
}

is_displaced() { [ "$(job_field "$name" state)" = moving ] && fails lab sh n2 pgrep -x mosix-store; }
displaced_at() { # POINT
	local move
	pause_at n2 "$1" checkpoint
	here mosixctl migrate "$job" n3 &
	move=$!
	wait_for 5 is_displaced
	go_on n2
	wait "$move"
	wait "$command"
	here test -s saved
	job_goes_on "$name"
	wait_for 2 lab sh n2 sh -c '! pgrep -l "mosix-(guest|init)"'
	kill_job
	nothing_is_left
}

in_guest='ckpt.threads-held ckpt.injected source.frozen'
before_vote='ckpt.paused ckpt.copied ckpt.before-freeze ckpt.pid-probe ckpt.pre-dump ckpt.seized ckpt.last-round
	ckpt.frozen-again ckpt.confirmed'
restoring='ckpt.post-restore ckpt.unfrozen ckpt.pre-resume ckpt.traced ckpt.detach ckpt.restored'

for point in ckpt.threads-held ckpt.injected ckpt.seized; do
	try "move: the program is killed at $point" killed_at n2 $point migrate program
done
for part in $(in_campaign program init); do
	for point in $in_guest $before_vote; do
		try "move: $part is killed at $point of the source" killed_at n2 "$point" migrate "$part"
		try "checkpoint: $part is killed at $point" killed_at n2 "$point" checkpoint "$part"
	done
	try "move: $part is killed at ckpt.commit of the source" killed_at n2 ckpt.commit migrate "$part"
	try "checkpoint: $part is killed at ckpt.abort" killed_at n2 ckpt.abort checkpoint "$part"
	for point in $restoring destination.restored; do
		try "move: $part is killed at $point of the destination" killed_at n3 "$point" migrate "$part"
	done
done

# shellcheck disable=SC2086
for point in ckpt.pid-probe $(in_campaign ${before_vote/ckpt.pid-probe/} ckpt.abort); do
	try "a move displaces a checkpoint at $point, which follows it" displaced_at "$point"
done

try "SIGKILL ends a job whose checkpoint hangs" sigkill_at n2 ckpt.seized checkpoint
try "SIGKILL ends a job whose move hangs after the source's vote" sigkill_at n3 ckpt.restored migrate
# shellcheck disable=SC2086
for point in $(in_campaign $before_vote); do
	try "SIGKILL ends a job whose move hangs at $point" sigkill_at n2 "$point" migrate
	try "SIGKILL ends a job whose checkpoint hangs at $point" sigkill_at n2 "$point" checkpoint
done
# shellcheck disable=SC2086
for point in $(in_campaign ckpt.received $restoring); do
	try "SIGKILL ends a job whose restore hangs at $point" sigkill_at n3 "$point" migrate
done
! campaign || try "SIGKILL ends a job whose checkpoint hangs at ckpt.abort" sigkill_at n2 ckpt.abort checkpoint

stopped_init() {
	start_job
	signal_process n2 STOP mosix-init
	here mosixctl kill -KILL "$job"
	ends_with 137
}
try "SIGKILL ends a job whose first process is stopped" stopped_init

frozen_job() {
	start_job
	here mosixctl freeze "$job"
	here mosixctl kill -KILL "$job"
	ends_with 137
}
try "SIGKILL ends a job that its user has frozen" frozen_job

stopped_guest() { # PENDING-SIGNALS
	start_job
	test_number guests/kill-seconds 2 n2
	signal_process n2 STOP mosix-guest
	# shellcheck disable=SC2016
	here sh -ec 'for _ in $(seq "$1"); do mosixctl kill -WINCH "$0"; done' "$job" "$1"
	here mosixctl kill -KILL "$job"
	ends_with '137|125' # 137 if the guest's successor passes the signal on before it is told to end
	nothing_is_left
}
try "SIGKILL ends a job whose guest hangs" stopped_guest 0
! campaign || try "SIGKILL ends a job whose queue of signals is full" stopped_guest 64

# The tracer is outside the job and never waits, so the killed program stays a zombie, and the first process with it.
foreign_tracer() {
	local tracer
	start_job
	test_number guests/kill-seconds 2 n2
	# shellcheck disable=SC2016
	tracer=$(lab sh n2 sh -c 'python3 -c "import ctypes, signal, sys
ctypes.CDLL(None).ptrace(0x4206, int(sys.argv[1]), 0, 0) # PTRACE_SEIZE
signal.pause()" $(pgrep -P $(pgrep -x mosix-init)) >/dev/null 2>&1 & echo $!')
	on_exit "lab sh n2 kill $tracer 2>/dev/null"
	wait_for 5 lab sh n2 sh -c "grep -sq '^TracerPid:.$tracer\$' /proc/[0-9]*/status"
	here mosixctl kill -KILL "$job"
	ends_with 125
	lab sh n2 kill "$tracer"
	nothing_is_left
}
try "SIGKILL ends a job whose zombie a debugger keeps" foreign_tracer

# The program waits in open() for a reader of its output.
never_starts() {
	local run
	new_directory
	here mkfifo out
	here mosix-run -d -J "$name" -o out true &
	run=$!
	wait_for 5 is_listed
	here mosixctl kill -KILL "$(job_id "$name")"
	wait_for 5 has_ended "$run"
	nothing_is_left
}
try "SIGKILL ends a job that hangs in its start" never_starts
