#!/bin/bash
# Checks that programs at home find and signal each process of a job by its PID.
# everyday: ps, pgrep and kill, at home and away; groups; moves; ends; parking; crashes and a reboot of home; other users
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/family.sh"
lab_need 2
unbalanced

# The worker notes its PID, and then each SIGUSR1 and SIGTERM.
tools='soon() { for _ in {1..500}; do eval "$1" && return; sleep 0.02; done; echo "never: $1"; return 1; }
shows() { soon "[ \"\$(ps -o $1= -p $2 | xargs)\" = \"$3\" ]"; }
program worker /usr/bin/python3 <<<"import os, signal, sys
signals = {signal.SIGUSR1, signal.SIGTERM}
signal.pthread_sigmask(signal.SIG_BLOCK, signals)
os.symlink(str(os.getpid()), sys.argv[1]); open(sys.argv[1] + \".log\", \"w\")
while True:
    number = signal.sigwait(signals)
    print(number.name, file=open(sys.argv[1] + \".log\", \"a\"))
    if number == signal.SIGTERM: break"
pid() { await "$1.log"; readlink "$1"; }'
gives() { assert_eq "$({ echo "$tools"; cat; } | family | xargs -d '\n')" "$1"; }

child() { # NODE
	gives 'alice SIGUSR1 SIGTERM gone' <<-SH
		mosix-run -n $1 sh -c 'worker a "two words"; : >ended; await go' & job=\$!
		a=\$(pid a); shows comm \$a worker
		ps -o user= -p \$a
		pgrep -f 'worker a two words' | grep -qx \$a
		kill -USR1 \$a; soon '[ -s a.log ]'; kill \$a; await ended; cat a.log
		soon '! kill -0 \$a 2>/dev/null'; echo gone; : >go; wait \$job
	SH
}
try "a child has its PID, user, name and arguments at home, and gets signals by it" child n2
try "... also if the job is at home" child home

detached() {
	gives 'SIGTERM SIGTERM SIGUSR1 SIGTERM' <<-'SH'
		job=$(mosix-run -d -n n2 bash -c 'worker a & (setsid sh -c "worker b & worker c &"); exec -a renamed sleep 999')
		a=$(pid a) b=$(pid b) c=$(pid c); shows comm $a worker; shows comm $b worker; shows comm $c worker
		soon 'first=$(pgrep -fx "renamed 999")'; shows pgid $a $first
		soon 'group=$(ps -o pgid= -p $b | xargs); [ $group != $b ] && [ $group = $(ps -o pgid= -p $c) ]'
		kill -- -$group; soon '[ -s b.log -a -s c.log ]'; cat b.log c.log
		kill -USR1 $a; soon '[ -s a.log ]'; kill -- -$first; mosixctl wait $job >/dev/null || true; cat a.log
		pgrep -x worker || true
	SH
}
try "a detached job's processes keep their groups and new names, and are gone when it has ended" detached

stops() {
	gives '137 gone' <<-'SH'
		mosix-run -n n2 sh -c 'worker a & a=$!; is() { until grep -q "^State:.$1" /proc/$a/status; do sleep 0.02; done; }
			is T; : >stopped; is S; : >continued; wait $a; echo $?' 2>/dev/null & job=$!
		a=$(pid a); shows comm $a worker
		kill -STOP $a; await stopped; kill -CONT $a; await continued
		kill -KILL $a; wait $job; kill -0 $a 2>/dev/null || echo gone
	SH
}
try "SIGSTOP, SIGCONT and SIGKILL arrive" stops

moves() {
	gives 6 <<-'SH'
		mosix-run -n home sh -c 'worker a; exit' & job=$!
		a=$(pid a); shows comm $a worker
		(until [ -e end ]; do kill -0 $a; sleep 0.002; done) & watcher=$!
		for node in n2 n1 n2 n1 n2; do
			mosixctl migrate -q $job $node & sleep 0.0$((RANDOM % 10)); kill -USR1 $a; wait $!
			soon "[ \$(wc -l <a.log) = $((++count)) ]"
		done
		: >end; wait $watcher; kill $a; wait $job; wc -l <a.log
	SH
}
try "a PID lasts through moves, which neither lose nor repeat its signals" moves

parked() {
	gives 143 <<-'SH'
		job=$(mosix-run -d -n n2 -o out sh -c 'sleep 995; echo $? >status'); soon 'a=$(pgrep -fx "sleep 995")'
		mosixctl park $job >/dev/null; kill $a; mosixctl continue $job >/dev/null; mosixctl wait $job >/dev/null 2>&1; cat status
	SH
}
try "a signal for a child of a parked job waits for that child" parked

worker_killed() {
	gives '137 SIGTERM' <<-'SH'
		program far <<<'echo $$ >far.pid; worker a & wait'
		mosix-run --spread --on n2 --send far bash -c 'far & wait $!; echo $? >status; await go' 2>/dev/null & job=$!
		a=$(pid a); shows comm $a worker; shows comm $(<far.pid) far
		kill -KILL $(<far.pid); soon '[ -s status ]'; kill $a; soon '[ -s a.log ]'; : >go; wait $job; cat status a.log
	SH
}
try "SIGKILL for a worker of --spread spares its children" worker_killed

restored() {
	gives '' <<-'SH'
		job=$(mosix-run -d -n n2 -o /dev/null sleep 994); soon 'a=$(pgrep -fx "sleep 994")'
		mosixctl checkpoint -q $job saved; second=$(mosix-run -d -n n2 --restore saved --overwrite 2>/dev/null)
		kill $a; mosixctl wait $job >/dev/null 2>&1 || shows comm $a sleep
		kill -KILL $a; mosixctl wait $second >/dev/null 2>&1 || [ $? = 137 ]
	SH
}
try "a restored job gets its PIDs when its original has ended" restored

many() {
	gives 200 <<-'SH'
		mosix-run -n n2 bash -c 'for i in {1..200}; do { sleep 998 || echo $? >>ends; } 2>/dev/null & done; wait' & job=$!
		soon '[ $(pgrep -cfx "sleep 998") = 200 ]'; pkill -fx 'sleep 998'; wait $job; grep -cx 143 ends
	SH
}
try "pkill ends 200 processes on another node" many

from_job() {
	gives 'SIGUSR1 SIGUSR1 SIGTERM' <<-'SH'
		setsid sh -c 'worker a; exit' & group=$!; pid a >/dev/null
		for node in home n2; do
			mosix-run -n $node bash -c "trap '' USR1; kill -USR1 -- -$group"; soon "[ \$(wc -l <a.log) = $((++count)) ]"
		done 2>/dev/null
		mosixctl wait "$(mosix-run -d -n n2 bash -c "kill -- -$group")" >/dev/null; soon 'grep -q TERM a.log'; cat a.log
	SH
}
try "a job, detached or not, signals a process group of its home" from_job

as() { lab sh -u "$1" n1 "${@:2}"; }
twin_of_sleep() { as alice pgrep -fx 'sleep 997'; }
on_exit 'lab sh n1 systemctl start mosixd'
crashes() {
	local job pid
	job=$(as alice mosix-run -d -n n2 sh -c 'sleep 997; exit 7')
	wait_for 5 twin_of_sleep
	pid=$(twin_of_sleep)
	fails as bob kill "$pid"
	fails as alice cat "/proc/$pid/maps"
	lab sh n1 pkill -KILL -x mosix-twins
	wait_for 5 log_has n1 'mosix-twins has ended'
	wait_for 5 twin_of_sleep
	lab sh n1 systemctl stop mosixd
	as alice kill -KILL "$pid"
	wait_for 5 as alice grep '^State:.Z' "/proc/$pid/status"
	lab sh n1 systemctl start mosixd
	assert_status 7 as alice mosixctl wait "$job"
	fails twin_of_sleep
}
try "only its user can signal it; PIDs outlast the helper's death, and a killed one waits for mosixd" crashes

shutdown() {
	local job
	job=$(as alice mosix-run -d -n n2 sh -c 'sleep 997; exit 7')
	wait_for 5 twin_of_sleep
	on_exit 'lab start n1 2>/dev/null'
	lab stop n1
	lab start n1
	wait_for 20 twin_of_sleep
	as alice pkill -fx 'sleep 997'
	assert_status 7 as alice mosixctl wait "$job"
}
try "a reboot of home does not signal a job through its twins, and they come back" shutdown
