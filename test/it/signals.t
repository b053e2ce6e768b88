#!/bin/bash
# Checks that each signal, sent by mosixctl kill or to mosix-run, reaches the job exactly once, whatever happens to its
# move and to the daemons. The job's home is n1; it moves from n2 to n3 and back.
# everyday: each signal reaches a job exactly once, whatever happens to its move
# campaign: every fault point
# time limit: 600 s
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
lab_need 4
unbalanced
needs_fail_points

for n in n1 n2 n3; do on_exit "lab sh $n rm -rf /run/mosix-fail"; done >/dev/null 2>&1

sent=$test_tmp/sent # one line per signal: its distance from RTMIN
: >"$sent"

# by_mosixctl I COUNT: sends signal RTMIN+I COUNT times, from one shell on n1
by_mosixctl() {
	local i
	lab sh n1 sh -c "for i in \$(seq $2); do mosixctl kill -RTMIN+$1 $(job_id signals) || exit; done"
	for ((i = 0; i < $2; i++)); do echo "$1" >>"$sent"; done
}

by_kill() { # I
	lab sh n1 kill "-RTMIN+$1" "$(job_field signals pid)"
	echo "$1" >>"$sent"
}

arrived() {
	lab sh n1 sed -n 's/^signal //p' /home/alice/work/signals/out | sort >"$test_tmp/arrived"
	sort "$sent" | diff - "$test_tmp/arrived"
}

begin() {
	payload_install
	job_dir signals
	job_start signals -- /home/alice/payload/signals.py
	wait_for 10 lab sh n1 grep -q ready /home/alice/work/signals/out
	job_move signals n2
	by_mosixctl 1 3
	by_kill 2
	wait_for 10 arrived
}
try_or_end "a job on n2 counts its signals" begin

at_n2() { [ "$(job_field signals node)" = 2 ] || job_move signals n2; }
running_at() { [ "$(job_field signals node) $(job_field signals state)" = "$1 running" ]; }
move_ended() { ! kill -0 "$1" 2>/dev/null; }

# paused NODE POINT WHERE COMMAND...: runs COMMAND while the move from n2 to n3 waits at a fail point. Afterwards the
# job must run on node WHERE and have received every signal.
paused() {
	local node=$1 point=$2 where=$3 move
	shift 3
	wait_for 30 at_n2
	lab sh "$node" sh -c "mkdir -p /run/mosix-fail && echo pause >/run/mosix-fail/$point"
	timeout 100 "$lab_command" sh n1 mosixctl migrate "$(job_id signals)" n3 >"$test_tmp/move" 2>&1 &
	move=$!
	wait_for 20 lab sh "$node" test -e "/run/mosix-fail/$point.reached"
	"$@"
	lab sh "$node" rm -f "/run/mosix-fail/$point" "/run/mosix-fail/$point.reached"
	wait_for 60 move_ended $move
	wait_for 60 running_at "$where" || {
		cat "$test_tmp/move"
		return 1
	}
	wait_for 20 arrived
}

some_signals() {
	by_mosixctl 1 5
	by_kill 2
	by_mosixctl 3 2
}

signals_and_home_killed() {
	some_signals
	lab sh n1 systemctl kill --kill-whom=main -s KILL mosixd
	wait_for 20 lab sh n1 mosixctl status
}

signals_and_worker_killed() { # NODE
	some_signals
	lab sh "$1" pkill -KILL -x mosix-ckpt
}

for point in ckpt.frozen-again $(in_campaign ckpt.seized); do
	try "signals while the source waits at $point" paused n2 $point 3 some_signals
done
for point in ckpt.pre-resume $(in_campaign ckpt.received); do
	try "signals while the destination waits at $point" paused n3 $point 3 some_signals
done
try "signals before a move fails at the source" paused n2 ckpt.seized 2 signals_and_worker_killed n2
! campaign ||
	try "signals before a move fails at the destination" paused n3 ckpt.received 2 signals_and_worker_killed n3
try "signals, and then the home's mosixd is killed" paused n2 ckpt.frozen-again 2 signals_and_home_killed

# move_until_hit NODE POINT: a move can be refused before it reaches POINT, while links to a restarted mosixd are down
move_until_hit() {
	timeout 100 "$lab_command" sh n1 mosixctl migrate "$(job_id signals)" n3 || true
	fails lab sh "$1" test -e "/run/mosix-fail/$2"
}

killed_daemon() { # NODE POINT
	wait_for 30 at_n2
	lab sh "$1" sh -c "mkdir -p /run/mosix-fail && echo kill >/run/mosix-fail/$2"
	wait_for 20 move_until_hit "$@" &
	wait_for 30 fails lab sh "$1" test -e "/run/mosix-fail/$2"
	wait_for 20 lab sh n1 mosixctl status
	some_signals
	wait $!
	wait_for 20 arrived
}
! campaign || {
	try "signals right after the source's mosixd was killed" killed_daemon n2 daemon.source.begin
	try "signals right after the home's mosixd was killed" killed_daemon n1 daemon.move.commit-persisted
}
try "signals right after the destination's mosixd was killed" killed_daemon n3 daemon.destination.decision-told

unreachable() {
	wait_for 30 at_n2
	lab net n2 cut
	some_signals
	lab net n2 heal
	wait_for 60 arrived
}
on_exit "lab net n2 heal" >/dev/null 2>&1
try "signals while the job's node is cut off" unreachable

storm() {
	local node
	for node in n3 n1 $(in_campaign n2 n3 n1); do
		by_mosixctl 4 10 &
		job_move signals $node
		by_kill 2
		wait $!
	done
	wait_for 20 arrived
}
try "a stream of signals across several moves" storm

all_were_counted() {
	lab sh n1 mosixctl kill "$(job_id signals)"
	job_wait signals 20
	assert_eq "$(lab sh n1 tail -n 1 /home/alice/work/signals/out)" \
		"counted$(for i in 1 2 3 4; do printf ' %s' "$(grep -cx $i "$sent")"; done)" "the job's count"
}
try "the job ends and has counted all signals" all_were_counted

# shellcheck disable=SC2016
after_stop() { # SIGNAL STATUS
	assert_eq "$(lab sh -u alice n1 timeout -s KILL 60 bash -c 'cd "$(mktemp -d)"
		mosix-run -n n2 sh -c ": >ready; until [ -e go ]; do sleep 0.02; done" </dev/null >/dev/null 2>&1 &
		until [ -e ready ]; do sleep 0.02; done
		mosixctl kill -STOP $!
		until grep -q "^State:.T" /proc/$!/status; do sleep 0.02; done
		: >go; mosixctl kill -$0 $!; wait $! 2>/dev/null; echo $?; rm -r "$PWD"' "$1")" "$2" "the status of mosix-run"
}
try "mosixctl continues a job that it has stopped, and its mosix-run" after_stop CONT 0
try "if it kills that job, its mosix-run ends too" after_stop KILL 137

# shellcheck disable=SC2016
ended_inside() { # NODE SIGNAL STATUS
	assert_eq "$(lab sh -u alice n1 timeout -s KILL 60 bash -c 'cd "$(mktemp -d)"
		mosix-run -n $0 sh -c "{ until [ -e go ]; do sleep 0.02; done; kill -$1 \$\$; } &
			kill -STOP \$\$; until [ -e end ]; do sleep 0.02; done" </dev/null >/dev/null 2>&1 &
		until grep -q "^State:.T" /proc/$!/status; do sleep 0.02; done; : >go
		while grep -qs "^State:.T" /proc/$!/status; do sleep 0.02; done
		: >end; wait $!; echo $?; rm -r "$PWD"' "$1" "$2" 2>/dev/null)" "$3" "the status of mosix-run"
}
for node in n1 n2; do
	try "mosix-run goes on if another process continues its job on $node" ended_inside $node CONT 0
	try "it ends if that process kills the stopped job on $node" ended_inside $node KILL 137
done

# The parent continues each second stop, and a descendant the others.
stops_again() {
	assert_eq "$(lab sh -u alice n1 timeout -s KILL 60 python3 -c 'import os, signal, subprocess, sys, tempfile
os.chdir(folder := tempfile.mkdtemp())
job = subprocess.Popen(["mosix-run", "-n", "n1", "python3", "-c", """import os, signal, time
main, got = os.getpid(), []
signal.signal(signal.SIGCONT, lambda *_: got.append(1))
for turn in "012":
    if not os.fork():
        while not os.path.exists(turn): time.sleep(0.02)
        os.remove(turn); os.kill(main, signal.SIGCONT); os._exit(0)
    os.kill(main, signal.SIGSTOP); os.kill(main, signal.SIGSTOP)
print(len(got))"""])
for turn in "012":
    os.waitpid(job.pid, os.WUNTRACED)
    if turn == "1": subprocess.check_call(["mosixctl", "migrate", "-q", str(job.pid), "n2"])
    assert os.waitpid(job.pid, os.WUNTRACED | os.WCONTINUED | os.WNOHANG) == (0, 0)
    open(turn, "w").close(); os.waitpid(job.pid, os.WUNTRACED); os.kill(job.pid, signal.SIGCONT)
print(job.wait()); os.rmdir(folder)' </dev/null | xargs)" "6 0"
}
try "its caller hears of a stop that follows such a continuation at once, also after a move" stops_again

# mosix-run stops by itself, because the job cannot take SIGTSTP. The job's own report comes PAUSE seconds after SIGCONT.
stop_in_move() { # PAUSE
	local point=/run/mosix-fail/ckpt.frozen-again caller
	lab sh n2 sh -c "mkdir -p /run/mosix-fail; echo pause >$point"
	lab sh -u alice n1 timeout -s KILL 60 python3 -c 'import os, signal, subprocess, sys, time
job = subprocess.Popen(["mosix-run", "-n", "n2", "python3", "-uc", "import sys; [print(x.strip()) for x in sys.stdin]"],
                       stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0, process_group=0)
def answer(): job.stdin.write(b"x\n"); job.stdout.readline()
def stop(): job.send_signal(signal.SIGTSTP); os.waitpid(job.pid, os.WUNTRACED); job.send_signal(signal.SIGCONT)
answer(); move = subprocess.Popen(["mosixctl", "migrate", "-q", str(job.pid), "n3"])
while not os.path.exists("frozen"): time.sleep(0.02)
stop(); time.sleep(float(sys.argv[1])); os.remove("frozen"); assert not move.wait()
answer(); stop(); answer(); job.stdin.close(); sys.exit(job.wait())' "$1" </dev/null &
	caller=$!
	wait_for 20 lab sh n2 test -e $point.reached
	lab sh -u alice n1 touch frozen
	wait_for 20 lab sh -u alice n1 test ! -e frozen
	lab sh n2 rm -f $point $point.reached
	wait $caller
}
try "a stop and a SIGCONT during a long move leave mosix-run running" stop_in_move 1.2
try "a stop just after such a move is not lost" stop_in_move 0

# The child acts like cpulimit, and its sibling stays stopped.
throttled() {
	assert_eq "$(lab sh -u alice n1 timeout -s KILL 60 mosix-run -n "$1" python3 -c 'import os, signal, time
def state(pid): return open(f"/proc/{pid}/stat").read().rpartition(")")[2].split()[0]
main, sibling = os.getpid(), os.fork() or signal.pause()
os.kill(sibling, signal.SIGSTOP)
if not (child := os.fork()):
    for _ in range(40):
        os.kill(main, signal.SIGSTOP); time.sleep(0.03); os.kill(main, signal.SIGCONT); time.sleep(0.0005)
    os._exit(0)
os.waitpid(child, 0); print(state(sibling)); os.kill(sibling, signal.SIGKILL)' </dev/null)" T
}
for node in n1 n2; do try "a job on $node ends although its child keeps stopping and continuing it" throttled $node; done

# The deputy may learn of the stop after home has its acknowledgement, and stop only after the SIGCONT.
# shellcheck disable=SC2016
quick_turns() {
	assert_eq "$(lab sh -u alice n1 timeout -s KILL 120 bash -c 'cd "$(mktemp -d)"
		mosix-run -n n2 python3 -c "import time
while True: open(\"tick\", \"a\").write(\"x\"); time.sleep(0.002)" </dev/null >/dev/null 2>&1 &
		until [ -e tick ]; do sleep 0.02; done
		is_stopped() { sleep $1; grep -q "^State:.T" /proc/$!/status; }
		for _ in {1..300}; do
			mosixctl kill -STOP $!; mosixctl kill -CONT $!
			is_stopped 0.05 && is_stopped 2 && echo stopped && break
		done
		{ mosixctl kill -KILL $!; wait $!; } 2>/dev/null; rm -r "$PWD"')" ""
}
! campaign || try "a SIGCONT just after a SIGSTOP is not lost" quick_turns

# shellcheck disable=SC2016
state_after() { # COMMANDS STATE
	local state
	lab net n2 delay 40000
	state=$(lab sh -u alice n1 timeout -s KILL 60 bash -c 'cd "$(mktemp -d)"
		mosix-run -n n2 python3 -uc "import time
while True: print(); time.sleep(0.01)" </dev/null >out 2>&1 &
		until [ -s out ]; do sleep 0.02; done; sleep 1
		send() { for signal; do mosixctl kill -$signal $!; done; }
		await_stop() { for _ in {1..100}; do grep -q "^State:.T" /proc/$!/status && break; sleep 0.01; done; }
		eval "$0"; sleep 4; grep -q "^State:.T" /proc/$!/status && echo stopped || echo runs
		send KILL; sleep 1; kill -CONT $! 2>/dev/null; wait $! 2>/dev/null; rm -r "$PWD"' "$1")
	lab net n2 heal
	assert_eq "$state" "$2"
}
try "a SIGCONT ends a second stop of which mosix-run has yet to learn" state_after \
	'send STOP CONT; await_stop; send STOP CONT' runs
try "or of which it learns just then" state_after 'for signal in STOP CONT STOP CONT; do send $signal; sleep 0.02; done' runs
! campaign || try "a stop that ended without mosixctl does not undo a later one" state_after \
	'send STOP; await_stop; sleep 2; kill -CONT $!; sleep 3; send CONT; sleep 0.5; kill -STOP $!' stopped
try "nothing is left" wait_for 10 no_leftovers
