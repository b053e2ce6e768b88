#!/bin/bash
# Loses the reply to a start, or the home daemon with it. Checks that the job runs once, whichever command started it.
# wide: a job runs exactly once even if its start, or the reply to that, is lost
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
lab_need 2
requires "needs a build with -Dfailpoints=true" lab sh n1 grep -qa /run/mosix-fail /usr/sbin/mosixd

for n in n1 n2; do on_exit "lab sh $n rm -rf /run/mosix-fail"; done
on_exit "lab sh n1 systemctl start mosixd; lab sh n1 sh -c 'cd /home/alice && rm -f line.sh line.mk lines log go'"

on_n1() { lab sh -u alice n1 "$@"; }
fail_at() { lab sh "$1" sh -c "mkdir -p /run/mosix-fail && echo $3 >/run/mosix-fail/$2"; } # NODE POINT ACTION

# Each of these runs line.sh, which logs "begun", waits until it may end, and logs "ended".
as_batch() { on_n1 mosix-batch -r n2 -R 2 lines </dev/null; }
as_run() { on_n1 mosix-run -n n2 sh line.sh </dev/null; }
as_quiet_run() { on_n1 sh -c "exec mosix-run -n n2 sh line.sh </dev/null >/dev/null 2>&1"; }

prepare() {
	on_n1 rm -f log go
	lab push n1 - /home/alice/line.sh <<-'SH'
		echo begun >>log
		while [ -e line.sh ] && [ ! -e go ]; do sleep 0.05; done
		echo ended >>log
		echo out
	SH
	lab push n1 - /home/alice/line.mk <<<'all: ; @sh line.sh'
	lab push n1 - /home/alice/lines <<<'sh line.sh'
}

log_is() { assert_eq "$(on_n1 sh -c 'cat log 2>/dev/null' | xargs)" "$1" "log of the line"; }

# start_unheard HOW: starts the job on n2, but drops the reply, so that n1 does not know that it runs
start_unheard() {
	prepare
	fail_at n2 daemon.guest.started error
	"as_$1" >"$test_tmp/out" 2>"$test_tmp/err" &
	wait_for 20 log_is begun
}

# ends_well PID OUTPUT: checks that the command succeeds and prints OUTPUT, and that the line ran once
ends_well() {
	wait "$1" || {
		echo "exit status $?"
		cat "$test_tmp/out" "$test_tmp/err"
		return 1
	}
	log_is "begun ended"
	assert_eq "$(cat "$test_tmp/out")" "$2" output
}

none_left() { [ -z "$(lab sh n1 mosixctl ps --all | tail -n +2)" ]; }

restarted() {
	start_unheard "$1"
	lab sh n1 systemctl kill --kill-whom=main -s KILL mosixd
	lab sh n2 rm -f /run/mosix-fail/daemon.guest.started
	# A duplicate job would begin now.
	wait_for 20 state_is running
	log_is begun
	on_n1 touch go
	ends_well $! "$2"
	wait_for 5 none_left
}
job_state() { jobs_json | python3 -c 'import json, sys; print(*[j["state"] for j in json.load(sys.stdin)["jobs"]])'; }
state_is() { assert_eq "$(job_state)" "$1" "state of the job"; }
for how in batch run; do
	try "mosixd of home is killed while it starts a job: $how" restarted $how out
done
try "mosixd of home is killed while it starts a job without output" restarted quiet_run ""

# The job ends before the next daemon learns that it started.
ended_meanwhile() {
	start_unheard "$1"
	lab sh n1 systemctl stop mosixd
	on_n1 touch go
	wait_for 10 log_is "begun ended"
	lab sh n1 systemctl start mosixd
	ends_well $! ""
	wait_for 5 none_left
}
try "the job ends before mosixd of home is back" ended_meanwhile quiet_run

unheard() {
	start_unheard "$1"
	on_n1 touch go
	ends_well $! ""
	wait_for 5 none_left
}
try "home learns only of the job's end, not of its start" unheard quiet_run

# n2 is killed while it holds the start, so that its successor's list lacks the job, as after a cut link.
start_lost() {
	prepare
	on_n1 touch go
	lab sh n2 rm -rf /run/mosix-fail
	fail_at n2 daemon.start.arrived kill
	"as_$1" >"$test_tmp/out" 2>"$test_tmp/err" &
	ends_well $! out
	fails lab sh n2 test -e /run/mosix-fail/daemon.start.arrived
	assert_eq "$(cat "$test_tmp/err")" "" messages
	wait_for 5 none_left
}
as_child() { on_n1 mosix-run --spread --on n2 --send sh bash -c 'sh line.sh; exit' </dev/null; }
for how in run batch child; do
	try "a start that never reaches its node is repeated: $how" start_lost $how
done

start_not_passed_on() {
	prepare
	on_n1 touch go
	fail_at n2 daemon.start.recorded kill
	as_child >"$test_tmp/out" 2>"$test_tmp/err" &
	ends_well $! out
	fails lab sh n2 test -e /run/mosix-fail/daemon.start.recorded
	wait_for 20 none_left
}
try "a child runs once if its node's mosixd dies before the guest has the start" start_not_passed_on

# No daemon reports the outcome of the start, so the line counts as failed.
stopped() {
	local status=0
	shorten deputy/away-ms 1000 n1
	start_unheard run
	lab sh n1 systemctl stop mosixd
	wait $! || status=$?
	assert_eq "$status" 125 "exit status"
	assert_match "$(cat "$test_tmp/err")" 'mosixd went away while it started the job'
	log_is begun
	lab sh n1 rm -f /run/mosix-fail/deputy.away-ms
	lab sh n1 systemctl start mosixd
	wait_for 20 none_left
	log_is begun
}
try "the line fails if mosixd of home does not come back" stopped

# The daemon has not recorded the job yet: mosix-make runs plain make, and mosix-run reports an error.
not_begun() {
	prepare
	on_n1 touch go
	fail_at n1 daemon.job.start kill
	on_n1 mosix-make -s -f line.mk </dev/null >"$test_tmp/out" 2>"$test_tmp/err" &
	ends_well $! out
	on_n1 rm -f log
	wait_for 10 lab sh n1 mosixctl nodes
	fail_at n1 daemon.job.start kill
	assert_status 125 as_run 2>"$test_tmp/err"
	assert_match "$(cat "$test_tmp/err")" 'mosixd was restarted before it started the job'
	log_is ""
}
try "mosixd of home is killed before it records the job" not_begun

# SIGSTOP reaches mosix-run before the reply does, and home stops the job too.
stopped_early() { # COMMAND: continues the process $deputy
	local deputy
	prepare
	lab sh n2 rm -rf /run/mosix-fail
	fail_at n2 guest.start pause
	job_dir early
	job_start early -n n2 -- "env -C $job_base sh line.sh"
	deputy=$(job_field early pid)
	lab sh n1 kill -STOP "$deputy"
	lab sh n2 rm -r /run/mosix-fail
	wait_for 20 state_is stopped
	"$1"
	wait_for 10 state_is running
	on_n1 touch go
	job_wait early 10
}
at_once() { lab sh n1 kill -CONT "$deputy"; }
without_daemon() {
	lab sh n1 systemctl stop mosixd
	at_once
	nap 6 # longer than STALE_SIGSTOP_MS
	lab sh n1 systemctl start mosixd
}
try "mosix-run is stopped while its job starts: SIGCONT continues both" stopped_early at_once
try "SIGCONT continues both even if mosix-run learns much later that the job had stopped" stopped_early without_daemon

# A start on a node that hangs times out, even if the home daemon restarts meanwhile.
too_slow() {
	local status=0
	prepare
	shorten job/start-seconds 2 n1
	fail_at n2 guest.start pause
	as_run >"$test_tmp/out" 2>"$test_tmp/err" &
	wait_for 20 lab sh n2 test -e /run/mosix-fail/guest.start.reached
	lab sh n1 systemctl kill --kill-whom=main -s KILL mosixd
	wait $! || status=$?
	lab sh n2 rm -f /run/mosix-fail/guest.start
	lab sh n1 rm -f /run/mosix-fail/job.start-seconds
	assert_eq "$status" 125 "exit status"
	assert_match "$(cat "$test_tmp/err")" 'did not start the job within (2|30) s'
	wait_for 10 none_left
}
try "a start that hangs times out across a restart of mosixd at home" too_slow
lab sh n2 rm -rf /run/mosix-fail

batch_waits() {
	lab sh -u alice n1 sh -c 'rm -f begun go; printf "%s\n" "touch begun; until [ -e go ]; do sleep 0.1; done" "echo second" |
		mosix-batch -r n1 -j1' >"$test_tmp/out" 2>"$test_tmp/err" </dev/null &
	wait_for 20 lab sh n1 test -e /home/alice/begun
	# A job needs mosixd to end, so mosixd stops between the two lines.
	lab sh n1 sh -c 'pkill -STOP -o -x mosix-batch; touch /home/alice/go'
	wait_for 20 lab sh n1 sh -c 'ps -o stat= --ppid "$(pgrep -o -x mosix-batch)" | grep -q Z'
	lab sh n1 sh -c 'systemctl reset-failed mosixd; systemctl stop mosixd; pkill -CONT -o -x mosix-batch'
	wait_for 20 grep -q "waiting for mosixd" "$test_tmp/err"
	lab sh n1 systemctl start mosixd
	wait $!
	assert_eq "$(cat "$test_tmp/out")" second output
}
try "the lines of a batch wait while mosixd is stopped" batch_waits
try "nothing is left" wait_for 10 no_leftovers
